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
	nameless []monitor.WorkerLink
	contacts firstContacts
}

// Locate returns a new map with the addresses that this machine has for the other nodes of an assignment. That of a name that does not
// exist is invalid.
type Locate func(*storm.Assignment) map[string]netip.Addr

type stall struct {
	worker      remoteWorker
	since, seen time.Time
}

type remoteWorker struct{ topology, supervisor string }

// Stuck returns the stuck links of the topologies that have an assignment on this supervisor.
func (w *Watch) Stuck(ctx context.Context, assignments map[string]*storm.Assignment, locate Locate, now time.Time) []monitor.WorkerLink {
	if now.Sub(w.lookedAt) >= lookEvery {
		w.lookedAt = now
		workers, nameless := remoteWorkers(assignments, locate)
		w.nameless = nameless
		var sockets []socket
		if waiting := w.contacts.await(assignments, now); waiting || len(workers) > 0 {
			sockets = readSockets()
		}
		w.update(workers, sockets, now)
		w.contacts.update(workers, sockets)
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

// links returns the longest wait of each topology for each supervisor, the longest first, and then the other faults.
func (w *Watch) links() []monitor.WorkerLink {
	waits := map[remoteWorker]monitor.WorkerLink{}
	for _, s := range w.stuck {
		wait := max(s.seen.Sub(s.since).Milliseconds(), waits[s.worker].WaitMillis)
		waits[s.worker] = monitor.WorkerLink{Topology: s.worker.topology, Supervisor: s.worker.supervisor, WaitMillis: wait}
	}
	links := slices.SortedFunc(maps.Values(waits), func(a, b monitor.WorkerLink) int { return cmp.Compare(b.WaitMillis, a.WaitMillis) })
	links = slices.Concat(links, w.refusals.links(), w.nameless, w.contacts.links(w.lookedAt))
	return links[:min(len(links), monitor.MaxWorkerLinks)]
}

// remoteWorkers returns the workers on other machines by their addresses. nameless has a refusal for each supervisor whose name does not exist.
func remoteWorkers(assignments map[string]*storm.Assignment, locate Locate) (_ map[netip.AddrPort]remoteWorker, nameless []monitor.WorkerLink) {
	workers := map[netip.AddrPort]remoteWorker{}
	for id, a := range assignments {
		if a == nil {
			continue
		}
		addresses := locate(a)
		for _, slot := range a.ExecutorNodePort {
			if slot == nil || len(slot.Port) == 0 {
				continue
			}
			switch address, located := addresses[slot.Node]; {
			case !located || address.IsLoopback():
			case address.IsValid():
				workers[netip.AddrPortFrom(address.Unmap(), uint16(slot.Port[0]))] = remoteWorker{topology: id, supervisor: slot.Node}
			default:
				nameless = append(nameless, monitor.WorkerLink{Topology: id, Supervisor: slot.Node, RefusedPort: slot.Port[0]})
				delete(addresses, slot.Node)
			}
		}
	}
	return workers, nameless
}
