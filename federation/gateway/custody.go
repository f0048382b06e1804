// SPDX-License-Identifier: Apache-2.0

// This file keeps the ledger of the gateways' disks that may have acked tuples of which there is no other replica in use.
//
// A disk enters the ledger in two cases:
//
//   - Its gateway, or the one that it mirrored, has been replaced by one that was not in sync. The active gateway therefore records which
//     standbys are in sync, and takes one out of that record before it acks anything without it (complete.go in package mirror).
//   - Its gateway reports buffers that it has not handed over or, if it is the active one, that are not mirrored.
//
// It leaves the ledger when its gateway reports that no buffer is left, or when an operator gives it up. Silence never counts as empty.

package gateway

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/border"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/internal/telemetry/failurelog"
)

const (
	// maxCustodians limits the disks that can enter the ledger by a report.
	maxCustodians = 256
	// reopenTime is how long a buffer of a known topology may be closed without a report, as it is during an update.
	reopenTime = 30 * time.Second
)

// custody is the content of the ledger.
type custody struct {
	// Term and Active are those of the gateway that wrote it. Complete lists the standbys that have everything that it has acked.
	Term     uint64                `json:"term"`
	Active   sitestore.GatewayID   `json:"active"`
	Complete []sitestore.GatewayID `json:"complete,omitempty"`
	// Disks is indexed by their ids.
	Disks map[string]custodian `json:"disks,omitempty"`
}

// custodian is a disk that may have acked tuples that the active gateway does not send.
type custodian struct {
	Host string `json:"host"`
	// Left is the gateway's last report. It is zero if there has been none.
	Left buffersLeft `json:"left,omitzero"`
	// MirroredOn lists the gateways that have the same tuples, so that any of them can hand those over.
	MirroredOn []sitestore.GatewayID `json:"mirrored_on,omitempty"`
}

// buffersLeft is a gateway's report of the buffers on its disk that are neither in use nor mirrors.
type buffersLeft struct {
	Count int `json:"count"`
	// Why is the reason for which they stay, or "" if they are on their way.
	Why string `json:"why,omitempty"`
}

// succeed changes the ledger for the start of a term.
func (c *custody) succeed(previous sitestore.ActiveGateway, self sitestore.GatewayID, term uint64) {
	suspect := func(gateway sitestore.GatewayID, mirroredOn []sitestore.GatewayID) {
		if _, listed := c.Disks[gateway.Disk]; !listed && gateway.Disk != "" {
			c.Disks[gateway.Disk] = custodian{Host: gateway.Host, MirroredOn: mirroredOn}
		}
	}
	if c.Term != previous.Term { // A gateway of an earlier release has been active since, or one that ended before it wrote the ledger.
		c.Complete = nil
		suspect(previous.GatewayID, nil)
	}
	if c.Active.Disk != self.Disk && !hasDisk(c.Complete, self.Disk) {
		suspect(c.Active, c.Complete)
		for _, standby := range c.Complete {
			suspect(standby, nil)
		}
	}
	c.report(self, buffersLeft{})
	c.Term = term
	c.Active = self
	c.Complete = nil
}

// report takes a gateway's report.
func (c *custody) report(from sitestore.GatewayID, left buffersLeft) {
	if left.Count > 0 {
		c.Disks[from.Disk] = custodian{Host: from.Host, Left: left}
		return
	}
	maps.DeleteFunc(c.Disks, func(disk string, d custodian) bool { return disk == from.Disk || hasDisk(d.MirroredOn, from.Disk) })
}

// hosts lists the hosts of the disks.
func (c *custody) hosts() (all []string) {
	for _, d := range c.Disks {
		all = append(all, d.Host)
	}
	return all
}

// describe adds the buffers on the disks of a host to its status. connected lists the standbys that mirror the active gateway.
func (c *custody) describe(s *sitestore.GatewayStatus, connected []sitestore.GatewayID) {
	for disk, d := range c.Disks {
		if d.Host != s.Host {
			continue
		}
		s.Buffers += d.Left.Count
		s.BuffersUnknown = s.BuffersUnknown || d.Left.Count == 0
		s.BuffersFault = max(s.BuffersFault, d.Left.Why)
		if s.InSync && hasDisk(connected, disk) { // Clients of earlier releases show nothing else of it.
			s.InSync = false
			s.Behind = sitestore.HandingOver
		}
	}
}

func hasDisk(gateways []sitestore.GatewayID, disk string) bool {
	return slices.ContainsFunc(gateways, func(g sitestore.GatewayID) bool { return g.Disk == disk })
}

// custodyLedger is the active gateway's access to the ledger. It is safe for concurrent use.
type custodyLedger struct {
	// mu serializes the writes, and guards uncertain, which is set after one has failed.
	mu        sync.Mutex
	uncertain bool
	// stored is replaced after each write, and never changed in place.
	stored atomic.Pointer[custody]
	// closedSince has the active gateway's buffers that are not mirrored. Only updateCustody uses it.
	closedSince map[string]time.Time
}

// current returns what was stored last. The caller must not change it.
func (l *custodyLedger) current() *custody {
	if c := l.stored.Load(); c != nil {
		return c
	}
	return &custody{}
}

// changeCustody applies a change to the ledger, and returns when that is stored.
func (g *Gateway) changeCustody(ctx context.Context, change func(*custody)) error {
	l := &g.term.custody
	l.mu.Lock()
	defer l.mu.Unlock()
	next := *l.current()
	next.Disks = map[string]custodian{}
	maps.Copy(next.Disks, l.current().Disks)
	change(&next)
	if !l.uncertain && reflect.DeepEqual(&next, l.current()) {
		return nil
	}
	err := g.siteStore.BufferLedger(g.term.self).Write(ctx, next)
	l.uncertain = err != nil
	if err == nil {
		l.stored.Store(&next)
	}
	return err
}

// takeCustody enters a new term in the ledger. It must succeed before the gateway acks anything, and fails only if ctx ends.
func (g *Gateway) takeCustody(ctx context.Context, previous sitestore.ActiveGateway) error {
	faults := failurelog.New(g.Log, "cannot record which gateways have buffered tuples; retrying", "recorded which gateways have buffered tuples")
	for {
		var found custody
		err := g.siteStore.BufferLedger(g.term.self).Read(ctx, &found)
		if errors.Is(err, sitestore.ErrLedgerDamaged) {
			g.Log.Warn("replacing a damaged ledger; keep the disk of each gateway until that gateway has run again", zap.Error(err))
			found = custody{}
			err = nil
		}
		if err == nil {
			g.term.custody.stored.Store(&found)
			err = g.changeCustody(ctx, func(c *custody) { c.succeed(previous, g.term.self, g.term.number) })
		}
		faults.Report(err)
		if err == nil {
			return nil
		}
		if err := clock.Wait(ctx, confirmInterval); err != nil {
			return err
		}
	}
}

// recordComplete implements mirror.Config.RecordComplete.
func (g *Gateway) recordComplete(ctx context.Context, standbys []sitestore.GatewayID) error {
	return g.changeCustody(ctx, func(c *custody) { c.Complete = standbys })
}

// takeBuffersLeft enters a standby's report in the ledger.
func (g *Gateway) takeBuffersLeft(ctx context.Context, from sitestore.GatewayID, left buffersLeft) error {
	if left.Count > 0 && len(g.term.custody.current().Disks) >= maxCustodians {
		return fmt.Errorf("%d disks have buffers to hand over already", maxCustodians)
	}
	left.Why = fmt.Sprintf("%.500s", left.Why)
	from.Host = fmt.Sprintf("%.255s", from.Host)
	return g.changeCustody(ctx, func(c *custody) { c.report(from, left) })
}

// updateCustody records the active gateway's own buffers that are not mirrored, and the standbys that are in sync.
func (g *Gateway) updateCustody(ctx context.Context) error {
	if g.term == nil || !g.openedAllData() {
		return nil
	}
	names, err := border.Buffers(g.cfg.Dir)
	if err != nil {
		return err
	}
	names = g.unmirrored(names)
	left := buffersLeft{Count: len(names)}
	if len(names) > 0 {
		left.Why = fmt.Sprintf("no running topology uses the buffer %s, so it is not mirrored; move it away if its topology has ended",
			filepath.Join(g.cfg.Dir, names[0]))
	}
	if err := g.changeCustody(ctx, func(c *custody) { c.report(g.term.self, left) }); err != nil {
		return err
	}
	return g.mirrors.RecordComplete(ctx)
}

// unmirrored returns those of the active gateway's buffers that are not mirrored, and not about to be.
func (g *Gateway) unmirrored(buffers []string) (names []string) {
	records := g.topologies()
	closedSince := map[string]time.Time{}
	for _, name := range buffers {
		if g.mirrors.Has(border.MirrorKind, name) {
			continue
		}
		closedSince[name] = cmp.Or(g.term.custody.closedSince[name], time.Now())
		id, _, _ := strings.Cut(name, "/")
		known := successorOf(id, records) != "" || slices.ContainsFunc(records, func(s multisite.Record) bool { return s.ID == id })
		if !known || time.Since(closedSince[name]) > reopenTime {
			names = append(names, name)
		}
	}
	g.term.custody.closedSince = closedSince
	return names
}

// reportBuffers tells the active gateway how many buffers are left on this standby's disk. fault is why they could not be handed over, and
// may be nil. A gateway of an earlier release does not need the report.
func (c *candidate) reportBuffers(ctx context.Context, active sitestore.ActiveGateway, fault error) error {
	names, err := border.Buffers(c.cfg.Dir)
	left := buffersLeft{Count: len(names)}
	if err != nil { // What cannot be read may hold tuples.
		left.Count++
		fault = err
	}
	if fault != nil {
		left.Why = fmt.Sprintf("%.500s", fault)
	}
	conn, err := dialSite(ctx, c.store, c.cfg.StateTLS, active, siteRequest{Do: doBuffersLeft, From: c.self, Left: left})
	if errcode.LacksSiteRequest.InError(err) {
		return nil
	}
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }() // only a request was written
	_, err = awaitResult(conn)
	return err
}
