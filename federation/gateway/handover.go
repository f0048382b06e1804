// SPDX-License-Identifier: Apache-2.0

// This file is the active gateway's end of the connections from its own site, which come from standbys (standby.go) and from
// "gust site forget".

package gateway

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/border"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/stateapi/peer"
)

// These name the requests. They are sent over the network and must not change.
const (
	doWatch    = "watch"    // the standby sends a byte at intervals
	doTuples   = "tuples"   // it sends runs of batches, each of which is answered
	doReplicas = "replicas" // remotereplica.Store.HandOver follows
	doStream   = "stream"   // stream.HandOver follows
	doForget   = "forget"   // a second answer follows, with the result
	doMirror   = "mirror"   // mirror.Standby.Follow follows
	doTaken    = "taken"    // a second answer follows, whose body lists the buffers that were taken over from mirrors
	// doBuffersLeft has a standby's report. A second answer follows when that is stored.
	doBuffersLeft = "buffers-left"
)

// siteRequest is the first message of a connection.
type siteRequest struct {
	Do string `json:"do"`
	// From is the standby. In doForget, its Host is the gateway to forget.
	From     sitestore.GatewayID `json:"from"`
	Topology string              `json:"topology,omitempty"`
	// Term is the one that a standby wants to mirror.
	Term uint64 `json:"term,omitempty"`
	// Left is the report of doBuffersLeft.
	Left buffersLeft `json:"left,omitzero"`
}

// siteAnswer answers a siteRequest, or a run of batches.
type siteAnswer struct {
	Error     string    `json:"error,omitempty"`
	Forgotten Forgotten `json:"forgotten,omitzero"`
}

// batchHeader is the header of a frame whose body is a batch of tuples. Last ends a run.
type batchHeader struct {
	Last bool `json:"last,omitempty"`
}

// Forgotten is the data of a gateway that Forget has given up.
type Forgotten struct {
	Replicas int      `json:"replicas"`
	Streams  []string `json:"streams"`
	// Tuples is set if the disk may have had acked tuples that no other gateway has.
	Tuples bool `json:"tuples,omitempty"`
}

// String describes the replicas and the streams as a part of a sentence.
func (f Forgotten) String() string { return describeData(f.Replicas, f.Streams) }

// Summary is like String, but includes the tuples.
func (f Forgotten) Summary() string {
	switch {
	case !f.Tuples:
		return f.String()
	case f.String() == "":
		return "any buffered tuples"
	}
	return f.String() + ", and any buffered tuples"
}

// Forget makes a site's active gateway give up the buffered tuples, the remote replicas and the named streams that lie on the gateway of a host.
func Forget(ctx context.Context, state *cluster.State, host string) (Forgotten, error) {
	return ForgetWithTLS(ctx, state, nil, host)
}

// ForgetWithTLS is Forget for a site that may have gust.state.tls.
func ForgetWithTLS(ctx context.Context, state *cluster.State, tls *peer.TLS, host string) (Forgotten, error) {
	store := sitestore.New(state)
	active, err := store.ActiveGateway(ctx)
	if err != nil {
		return Forgotten{}, err
	}
	if active.Term == 0 {
		return Forgotten{}, fmt.Errorf("this site has never had standby gateways; see %s", config.GustGatewayHosts)
	}
	conn, err := dialSite(ctx, store, tls, active, siteRequest{Do: doForget, From: sitestore.GatewayID{Host: host}})
	if err != nil {
		return Forgotten{}, err
	}
	defer func() { _ = conn.Close() }() // only a request was written
	answer, err := awaitResult(conn)
	return answer.Forgotten, err
}

// awaitResult reads the second answer to a request.
func awaitResult(conn net.Conn) (siteAnswer, error) {
	if err := conn.SetDeadline(time.Now().Add(chunkTimeout)); err != nil {
		return siteAnswer{}, err
	}
	return readAnswer(conn)
}

// admit authenticates a connection, and passes it to the Gateway of the current term if there is one.
func (c *candidate) admit(ctx context.Context, raw net.Conn, known func()) {
	a := c.acting.Load()
	if a == nil {
		return
	}
	if conn, err := greet(ctx, c.store, c.cfg.StateTLS, raw, false); err == nil { // the other end reports a failure
		known()
		a.serve(conn)
	}
}

func writeAnswer(conn net.Conn, answer siteAnswer, err error) error {
	if err != nil {
		answer.Error = err.Error()
	}
	return errors.Join(err, peer.WriteFrame(conn, answer))
}

func (g *Gateway) checkRequest(r siteRequest) error {
	fromStandby := r.Do == doMirror || r.Do == doBuffersLeft
	ownDisk := r.From.Disk != "" && len(r.From.Disk) <= maxDiskID && r.From.Disk != g.term.self.Disk
	switch {
	case !slices.Contains([]string{doWatch, doTuples, doReplicas, doStream, doForget, doMirror, doTaken, doBuffersLeft}, r.Do):
		return fmt.Errorf("%s %.80q", errcode.LacksSiteRequest, r.Do)
	case r.Do == doMirror && r.Term != g.term.number: // The standby would take the data for that of another disk.
		return errors.New("the gateway has begun another term")
	case fromStandby && !ownDisk:
		return errors.New("a standby needs a disk of its own")
	}
	return nil
}

// serveSite serves one request from this site.
func (g *Gateway) serveSite(ctx context.Context, conn net.Conn) {
	r, _, err := peer.ReadFrame[siteRequest](conn, nil)
	if err == nil {
		err = g.checkRequest(r)
	}
	if writeAnswer(conn, siteAnswer{}, err) != nil || conn.SetDeadline(time.Time{}) != nil {
		return
	}
	var received string
	switch r.Do {
	case doWatch:
		g.serveWatch(conn, r.From.Host)
	case doMirror:
		err = g.mirrors.Serve(ctx, conn, r.From)
	case doTaken:
		err = g.serveTaken(conn)
	case doBuffersLeft:
		err = writeAnswer(conn, siteAnswer{}, g.takeBuffersLeft(ctx, r.From, r.Left))
	case doForget:
		forgotten, forgetErr := g.forget(ctx, r.From.Host)
		err = writeAnswer(conn, siteAnswer{Forgotten: forgotten}, forgetErr)
	case doTuples:
		var size int
		if size, err = g.adoptTuples(ctx, conn, r.Topology); size > 0 {
			received = fmt.Sprintf("%s of buffered tuples of topology %s", termtext.Bytes(uint64(size)), r.Topology)
		}
	case doReplicas:
		var count int
		if count, err = g.replicaStore.Load().TakeOver(ctx, r.From, conn); count > 0 {
			received = describeData(count, nil)
		}
	case doStream:
		var name string
		if name, err = g.hub.TakeOver(ctx, r.From, conn); name != "" {
			received = describeData(0, []string{name})
		}
	}
	if received != "" {
		g.notify(cluster.GatewayHandover, fmt.Sprintf("the gateway on %s has handed over %s", r.From.Host, received))
	}
	if err != nil {
		g.Log.Debug("refused a request from this site", zap.Error(err)) // the other end reports the error
	}
}

// serveWatch counts a host as a standby for as long as it sends bytes.
func (g *Gateway) serveWatch(conn net.Conn, host string) {
	count := func(change int) {
		g.term.mu.Lock()
		defer g.term.mu.Unlock()
		g.term.standbys[host] += change
		if g.term.standbys[host] == 0 {
			delete(g.term.standbys, host)
		}
	}
	count(1)
	defer count(-1)
	for b := make([]byte, 64); conn.SetReadDeadline(time.Now().Add(sites.Patience)) == nil; {
		if _, err := conn.Read(b); err != nil {
			return
		}
	}
}

// adoptTuples adds runs of batches to a topology's buffers until the connection ends, and returns their total size.
func (g *Gateway) adoptTuples(ctx context.Context, conn net.Conn, id string) (total int, _ error) {
	var run [][]byte
	in := bufio.NewReader(conn)
	for size := 0; ; {
		if err := conn.SetDeadline(time.Now().Add(chunkTimeout)); err != nil {
			return total, err
		}
		h, batch, err := peer.ReadFrame[batchHeader](in, nil)
		if errors.Is(err, io.EOF) {
			return total, nil
		}
		run, size = append(run, batch), size+len(batch)
		if err == nil && size+len(run) > border.MaxHandOver {
			err = fmt.Errorf("a run of batches exceeds %d bytes", border.MaxHandOver)
		}
		if err == nil && !h.Last {
			continue
		}
		if err == nil {
			err = g.adopt(ctx, id, run)
		}
		if err := writeAnswer(conn, siteAnswer{}, err); err != nil {
			return total, err
		}
		run, size, total = nil, 0, total+size
	}
}

func (g *Gateway) adopt(ctx context.Context, id string, batches [][]byte) error {
	b := g.borderOf(cmp.Or(successorOf(id, g.topologies()), id))
	if b == nil {
		return fmt.Errorf("site %s does not run topology %.200s; its buffers are kept in case it returns, and can be moved away if it has ended", g.cfg.Site.Name, id)
	}
	ctx, cancel := context.WithTimeout(ctx, chunkTimeout)
	defer cancel()
	return b.AdoptFrom(ctx, id, batches)
}

// forget gives up the data that lies on the gateway of a host.
func (g *Gateway) forget(ctx context.Context, host string) (f Forgotten, err error) {
	gateways := g.gatewayStatus()
	i := slices.IndexFunc(gateways, func(s sitestore.GatewayStatus) bool { return s.Host == host })
	if i < 0 || len(gateways[i].SoleData()) == 0 {
		return f, fmt.Errorf("no replica or stream is waiting for a gateway on %.200s, and no tuple; see gust site ls", host)
	}
	if f.Replicas, err = g.replicaStore.Load().Forget(ctx, host); err == nil {
		f.Streams, err = g.hub.Forget(ctx, host)
	}
	if err == nil && gateways[i].HasBuffers() {
		err = g.changeCustody(ctx, func(c *custody) {
			maps.DeleteFunc(c.Disks, func(_ string, d custodian) bool { return d.Host == host })
		})
		f.Tuples = err == nil
	}
	if f.Summary() != "" {
		g.notify(cluster.GatewayHandover, fmt.Sprintf("an operator has given up %s on the gateway on %s", f.Summary(), host))
	}
	return f, err
}
