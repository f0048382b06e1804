// SPDX-License-Identifier: Apache-2.0

// This file runs one border for each multi-site topology, and replaces it when a placement changes the routes.
//
// The invariant is that only one border at a time uses a topology's ports and buffers. The old border is first retired, which
// hands its workers' connections to the new one, and the new one starts only after the old one has ended. Buffers hold tuples
// that have already been acked to their spouts, so they are deleted only when the topology is known to have ended. A crash at
// any point leaves them on the disk, where the next border finds them. That is also true of the border of the topology's next
// version, which starts only after those of the earlier ones have ended.

package gateway

import (
	"context"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/border"
	"github.com/gust-stream/gust/federation/internal/mirror"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/security/workerauth"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/messaging/frame"
	"github.com/gust-stream/gust/thrift/storm"
)

// retryPause is the wait before a failed operation is tried again.
const retryPause = 2 * time.Second

// borderRunner runs a topology's border for one version of the routes, and outlives the restarts of that border.
type borderRunner struct {
	version string // Placement.Routes, and Record.Described
	stop    context.CancelFunc
	ended   chan struct{} // closed when the runner has stopped and released the ports and buffers
	// disorders is the record's MissingDetours.
	disorders []multisite.Disorder

	// Gateway.mu guards the fields below.
	border   *border.Border // replaced at each restart
	isActive bool           // the record's Order.Active
	fault    string         // why the border has failed, until it is restarted
}

// topologies returns the site's multi-site topologies, or nil until they have been read.
func (g *Gateway) topologies() []multisite.Record {
	if records := g.records.Load(); records != nil {
		return *records
	}
	return nil
}

// syncBorders reads the multi-site topologies from the cluster state, and starts, replaces and stops borders to match them.
func (g *Gateway) syncBorders(ctx context.Context, parts *sync.WaitGroup) {
	records, err := g.siteStore.Topologies(ctx)
	for ; err != nil; records, err = g.siteStore.Topologies(ctx) {
		if clock.Wait(ctx, retryPause) != nil {
			return
		}
		g.Log.Error("cannot read the multi-site topologies from the cluster state; retrying", zap.Error(err))
	}
	g.mu.Lock()
	before := g.topologies()
	g.records.Store(&records)
	g.syncCarriers(ctx, records, parts)
	obsolete := maps.Clone(g.borders)
	for _, s := range records {
		if s.Ended || s.Plan.Dataflow {
			continue
		}
		old := g.borders[s.ID]
		version := fmt.Sprint(s.Plan.Placement.Routes(), "/", s.Described)
		delete(obsolete, s.ID)
		if old != nil && old.version == version {
			old.isActive = s.Order.Active
			old.border.SetActive(old.isActive)
			continue
		}
		running, stop := context.WithCancel(ctx)
		p := &borderRunner{version: version, stop: stop, ended: make(chan struct{}), border: g.newBorder(s)}
		p.isActive = s.Order.Active
		p.border.SetActive(p.isActive)
		p.disorders = s.MissingDetours(g.cfg.Site.Name)
		g.borders[s.ID] = p
		earlier := g.runnersOf(s.Succession.IDs())
		parts.Go(func() {
			for _, r := range earlier {
				r.stop()
				<-r.ended
			}
			if old != nil { // the old border still holds the ports and the buffers
				g.mu.Lock()
				retiring := old.border
				g.mu.Unlock()
				retiring.Retire(ctx, p.border)
				old.stop()
				<-old.ended
			}
			g.superviseBorder(running, s, p)
		})
	}
	maps.DeleteFunc(g.borders, func(id string, _ *borderRunner) bool { return obsolete[id] != nil })
	g.mu.Unlock()
	for _, s := range before {
		if p := obsolete[s.ID]; p != nil {
			g.stopBorder(ctx, s, p, hasEnded(g.cfg.Site.Name, s, records))
		}
	}
	if before == nil {
		g.warnOfOrphanedBuffers(ctx)
	}
	if before == nil || len(obsolete) > 0 {
		if err := g.siteStore.PruneDeliveryLedgers(ctx, records); err != nil {
			g.Log.Warn("cannot delete the records of an ended topology's deliveries", zap.Error(err))
		}
	}
}

// runnersOf returns the runners of those topologies that have one. The caller holds mu.
func (g *Gateway) runnersOf(ids []string) (runners []*borderRunner) {
	for _, id := range ids {
		if p := g.borders[id]; p != nil {
			runners = append(runners, p)
		}
	}
	return runners
}

// hasEnded reports whether nothing will deliver the buffered tuples of a topology that no longer runs here, given its previous
// record and all current ones. If a member's record has merely disappeared, it was lost with the cluster state. The home then sends
// the topology again.
func hasEnded(here string, s multisite.Record, records []multisite.Record) bool {
	if i := slices.IndexFunc(records, func(o multisite.Record) bool { return o.ID == s.ID }); i >= 0 {
		return !records[i].Order.Replaced
	}
	if s.Order.Replaced || successorOf(s.ID, records) != "" {
		return false
	}
	return s.Home == here || s.Order.Kill != nil
}

// successorOf returns the id of the running topology that takes over the buffers of another, or "".
func successorOf(id string, records []multisite.Record) string {
	for _, s := range records {
		if !s.Ended && slices.Contains(s.Succession.IDs(), id) {
			return s.ID
		}
	}
	return ""
}

// stopBorder stops the border of a topology that no longer runs here. If ended is set, it deletes its buffers, and what is left of
// those of its earlier versions.
func (g *Gateway) stopBorder(ctx context.Context, s multisite.Record, p *borderRunner, ended bool) {
	p.stop()
	<-p.ended
	if !ended {
		return
	}
	for site := range s.Ports {
		if waiting := p.border.Flow(site).Waiting; waiting > 0 {
			g.Log.Warn("discarding buffered tuples of a killed topology that never reached their site",
				zap.String("topology_id", s.ID), zap.String("site", site), zap.Int64("bytes", waiting))
		}
	}
	for _, id := range append(s.Succession.IDs(), s.ID) {
		g.recordEnd(ctx, id)
		if err := os.RemoveAll(filepath.Join(g.cfg.Dir, id)); err != nil {
			g.Log.Warn("cannot delete the buffers of an ended topology", zap.Error(err))
		}
	}
}

// warnOfOrphanedBuffers logs the buffers that belong to no topology. It deletes only those whose end is recorded, because the gateway
// may have been started against the wrong cluster state.
func (g *Gateway) warnOfOrphanedBuffers(ctx context.Context) {
	entries, _ := os.ReadDir(g.cfg.Dir) // the borders report an unreadable directory
	for _, e := range entries {
		if !holdsBuffers(e) || g.borderOf(e.Name()) != nil || successorOf(e.Name(), g.topologies()) != "" {
			continue
		}
		if discarded, err := g.cfg.discardIfEnded(ctx, g.siteStore, e.Name(), g.Log); !discarded || err != nil {
			g.Log.Warn("found tuple buffers of an unknown topology; they are sent if it returns, as after a restore of the cluster state; "+
				"if it has ended, move the directory away to keep its undelivered tuples",
				zap.String("dir", filepath.Join(g.cfg.Dir, e.Name())))
		}
	}
}

// holdsBuffers reports whether an entry of the gateway's directory is that of a topology.
func holdsBuffers(e os.DirEntry) bool { return e.IsDir() && e.Name() != mirror.LogsDir }

func (g *Gateway) newBorder(s multisite.Record) *border.Border {
	return border.New(border.Config{
		Site: g.cfg.Site.Name, Span: s, Bind: g.cfg.Bind, Trusted: g.cfg.Trusted, Dir: filepath.Join(g.cfg.Dir, s.ID), Buffer: g.cfg.Buffer,
		Adopts: g.term != nil, Mirrors: g.mirrors, Ledger: g.siteStore.DeliveryLedger(s.ID),
		Open: func(ctx context.Context, site string, hello border.Hello) (conn net.Conn, from uint64, err error) {
			conn, err = g.mesh.Open(ctx, site, tuplesKind, hello, &from)
			return conn, from, err
		},
		LacksClocks: func(site string) bool { return g.lacksClocks(s.ID, site) },
		Congested:   func() bool { return g.congestedElsewhere(s) },
		Guard:       func(ctx context.Context) (client, server workerauth.Secure, _ error) { return g.workerGuard(ctx, s) },
	}, g.Log)
}

// congestedElsewhere reports whether a reachable member has a full buffer on a cycle of a topology.
func (g *Gateway) congestedElsewhere(s multisite.Record) bool {
	var congested []string
	g.mu.Lock()
	for _, site := range s.Plan.Placement.Members {
		if slices.ContainsFunc(g.peerViews[site].Flows[s.ID], func(f multisite.Flow) bool { return f.Congested }) {
			congested = append(congested, site)
		}
	}
	g.mu.Unlock()
	if len(congested) == 0 {
		return false
	}
	for _, peer := range g.mesh.Status() {
		if peer.Heard() && slices.Contains(congested, peer.Name) {
			return true
		}
	}
	return false
}

func (g *Gateway) borderOf(id string) *border.Border {
	g.mu.Lock()
	defer g.mu.Unlock()
	if p := g.borders[id]; p != nil {
		return p.border
	}
	return nil
}

// superviseBorder runs a border, and restarts it if its port or disk fails. Such a failure does not affect the other
// topologies.
func (g *Gateway) superviseBorder(ctx context.Context, s multisite.Record, p *borderRunner) {
	defer close(p.ended)
	for {
		err := g.runBorder(ctx, s.ID, p.border)
		if ctx.Err() != nil {
			return
		}
		g.Log.Error("the border of a multi-site topology failed; restarting it", zap.String("topology_id", s.ID), zap.Error(err))
		g.mu.Lock()
		p.fault = err.Error()
		g.mu.Unlock()
		if clock.Wait(ctx, retryPause) != nil {
			return
		}
		g.mu.Lock()
		p.border, p.fault = g.newBorder(s), ""
		p.border.SetActive(p.isActive)
		g.mu.Unlock()
	}
}

// runBorder runs a border once, and passes it each new assignment and status of the topology.
func (g *Gateway) runBorder(ctx context.Context, id string, b *border.Border) error {
	var watcher sync.WaitGroup
	defer watcher.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	// Whatever ends one of these watches also ends Gateway.Run.
	watcher.Go(func() {
		_ = g.Cluster.WatchAssignment(ctx, id, func(a *storm.Assignment) {
			b.AssignPorts(gatewayPortsOf(a))
			b.Assign(addressesOf(a))
		})
	})
	watcher.Go(func() {
		_ = g.Cluster.WatchStorm(ctx, id, func(base *storm.StormBase) {
			b.SetRebalancing(base != nil && base.Status == storm.TopologyStatus_REBALANCING)
		})
	})
	return b.Run(ctx)
}

// gatewayPortsOf returns the ports on which an assignment, which may be nil, has the tasks of other sites.
func gatewayPortsOf(a *storm.Assignment) (ports []int) {
	if a == nil {
		return nil
	}
	for _, slot := range a.ExecutorNodePort {
		if slot != nil && len(slot.Port) > 0 && multisite.IsSiteNode(slot.Node) {
			ports = append(ports, int(slot.Port[0]))
		}
	}
	return ports
}

// addressesOf returns the host:port of the worker of each task that runs in this site.
func addressesOf(a *storm.Assignment) map[int32]string {
	if a == nil {
		return nil
	}
	addresses := map[int32]string{}
	for e, at := range a.ExecutorNodePort {
		if at == nil || len(at.Port) == 0 || multisite.IsSiteNode(at.Node) {
			continue
		}
		address := net.JoinHostPort(a.NodeHost[at.Node], strconv.FormatInt(at.Port[0], 10))
		for task := max(e[0], 1); task <= min(e[1], frame.MaxTask); task++ {
			addresses[int32(task)] = address
		}
	}
	return addresses
}

// receiveTuples hands a peer's stream of tuples to the border of its topology.
func (g *Gateway) receiveTuples(ctx context.Context, c *sites.Call) error {
	var hello border.Hello
	if err := c.Question(&hello); err != nil {
		return err
	}
	b := g.borderOf(hello.Topology)
	if b == nil {
		return fmt.Errorf("site %s does not run topology %s", g.cfg.Site.Name, hello.Topology)
	}
	return b.Receive(ctx, c.From.Name, hello, c, func(from uint64) error { return c.Answer(from) })
}
