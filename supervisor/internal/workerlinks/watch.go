// SPDX-License-Identifier: Apache-2.0

// This file follows the connections to other workers from one look to the next.

package workerlinks

import (
	"cmp"
	"context"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// lookEvery is the least time between two readings of the table, each of which takes the kernel a few milliseconds.
	lookEvery = 1500 * time.Millisecond
	// redialGap is how long a link stays stuck without any socket, because workers pause between two attempts to connect.
	redialGap = 5 * time.Second
)

// Watch remembers since when links have been stuck. Its zero value is ready, and it is not safe for concurrent use.
type Watch struct {
	lookedAt time.Time
	stuck    map[netip.AddrPort]stall
	refusals refusals
}

type stall struct {
	worker      remoteWorker
	since, seen time.Time
}

type remoteWorker struct{ topology, supervisor string }

// Stuck returns the stuck links of the topologies that have an assignment on the supervisor self.
func (w *Watch) Stuck(ctx context.Context, assignments map[string]*storm.Assignment, self string, now time.Time) []monitor.WorkerLink {
	if now.Sub(w.lookedAt) >= lookEvery {
		w.lookedAt = now
		workers := remoteWorkers(assignments, self)
		var sockets []socket
		if len(workers) > 0 {
			sockets = readSockets()
		}
		w.update(workers, sockets, now)
		var due []netip.AddrPort
		w.refusals, due = w.refusals.next(workers, sockets)
		w.refusals.try(ctx, due)
	}
	return w.links()
}

func (w *Watch) update(workers map[netip.AddrPort]remoteWorker, sockets []socket, now time.Time) {
	stuck := map[netip.AddrPort]stall{}
	answering := map[netip.AddrPort]bool{}
	for _, s := range sockets {
		worker, known := workers[s.remote]
		switch {
		case known && s.isStuck():
			stuck[s.remote] = stall{worker: worker, since: now, seen: now}
		case known && s.established:
			answering[s.remote] = true
		}
	}
	for address, before := range w.stuck {
		if before.worker != workers[address] || now.Sub(before.seen) > redialGap {
			continue
		}
		if _, still := stuck[address]; still {
			before.seen = now
			stuck[address] = before
		} else if !answering[address] {
			stuck[address] = before
		}
	}
	w.stuck = stuck
}

// links returns the longest wait of each topology for each supervisor, the longest first, and then the refusals.
func (w *Watch) links() []monitor.WorkerLink {
	waits := map[remoteWorker]monitor.WorkerLink{}
	for _, s := range w.stuck {
		wait := max(s.seen.Sub(s.since).Milliseconds(), waits[s.worker].WaitMillis)
		waits[s.worker] = monitor.WorkerLink{Topology: s.worker.topology, Supervisor: s.worker.supervisor, WaitMillis: wait}
	}
	links := slices.SortedFunc(maps.Values(waits), func(a, b monitor.WorkerLink) int { return cmp.Compare(b.WaitMillis, a.WaitMillis) })
	links = append(links, w.refusals.links()...)
	return links[:min(len(links), monitor.MaxWorkerLinks)]
}

// remoteWorkers returns the workers on other machines by their addresses. It leaves out those whose address the assignment does not show.
func remoteWorkers(assignments map[string]*storm.Assignment, self string) map[netip.AddrPort]remoteWorker {
	workers := map[netip.AddrPort]remoteWorker{}
	for id, a := range assignments {
		if a == nil {
			continue
		}
		noted := cluster.Addresses(a)
		for _, slot := range a.ExecutorNodePort {
			if slot == nil || slot.Node == self || len(slot.Port) == 0 {
				continue
			}
			address, err := netip.ParseAddr(cmp.Or(noted[slot.Node], a.NodeHost[slot.Node]))
			if err == nil && !address.IsLoopback() {
				workers[netip.AddrPortFrom(address.Unmap(), uint16(slot.Port[0]))] = remoteWorker{topology: id, supervisor: slot.Node}
			}
		}
	}
	return workers
}
