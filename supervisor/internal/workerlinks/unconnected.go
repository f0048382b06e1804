// SPDX-License-Identifier: Apache-2.0

// This file finds the workers to which this machine has never had a lasting connection, as when every TLS handshake or login fails. The
// port of such a worker accepts connections, so the rest of the package sees no fault.

package workerlinks

import (
	"net/netip"
	"time"

	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

// connectsWithin is how long a worker may lack a connection before it is reported. Nimbus waits longer, and only while both ends run.
const connectsWithin = 20 * time.Second

// slot is a worker of a topology with several.
type slot struct {
	remoteWorker
	port uint16
}

// firstContacts follows each worker until a connection to it has lasted from one look to the next.
type firstContacts struct {
	// awaited has the time since which each worker is awaited. It is zero once there has been a connection.
	awaited map[slot]time.Time
	// established has the connections of the last look.
	established map[socket]bool
}

// await starts to follow the new workers of the assignments, and reports whether any worker is still awaited.
func (f *firstContacts) await(assignments map[string]*storm.Assignment, now time.Time) (waiting bool) {
	awaited := map[slot]time.Time{}
	for id, a := range assignments {
		for _, s := range slotsOf(id, a) {
			since, known := f.awaited[s]
			if !known {
				since = now
			}
			awaited[s] = since
			waiting = waiting || !since.IsZero()
		}
	}
	f.awaited = awaited
	return waiting
}

// slotsOf returns the workers of an assignment, unless it has only one.
func slotsOf(topology string, a *storm.Assignment) (slots []slot) {
	if a == nil {
		return nil
	}
	seen := map[slot]bool{}
	for _, at := range a.ExecutorNodePort {
		if at == nil || len(at.Port) == 0 {
			continue
		}
		if s := (slot{remoteWorker{topology, at.Node}, uint16(at.Port[0])}); !seen[s] {
			seen[s] = true
			slots = append(slots, s)
		}
	}
	if len(slots) == 1 {
		return nil
	}
	return slots
}

// update notes the lasting connections. A worker may have resolved a name differently than this process, so a connection to an unknown
// address counts for all workers on its port. One that stays on this machine counts only for those that are not known to be elsewhere.
func (f *firstContacts) update(workers map[netip.AddrPort]remoteWorker, sockets []socket) {
	elsewhere := map[slot]bool{}
	for address, worker := range workers {
		elsewhere[slot{worker, address.Port()}] = true
	}
	established := map[socket]bool{}
	for _, s := range sockets {
		if !s.established {
			continue
		}
		s.timeouts = 0
		established[s] = true
		if !f.established[s] {
			continue
		}
		if worker, known := workers[s.remote]; known {
			f.awaited[slot{worker, s.remote.Port()}] = time.Time{}
			continue
		}
		staysHere := s.remote.Addr().IsLoopback() || s.remote.Addr() == s.local.Addr()
		for target := range f.awaited {
			cannotBe := staysHere && elsewhere[target]
			if target.port == s.remote.Port() && !cannotBe {
				f.awaited[target] = time.Time{}
			}
		}
	}
	f.established = established
}

func (f *firstContacts) links(now time.Time) (links []monitor.WorkerLink) {
	if len(f.established) == 0 { // The supervisor has connections of its own, so this system does not show them.
		return nil
	}
	for s, since := range f.awaited {
		if !since.IsZero() && now.Sub(since) >= connectsWithin {
			links = append(links, monitor.WorkerLink{Topology: s.topology, Supervisor: s.supervisor, UnconnectedPort: int64(s.port)})
		}
	}
	return links
}
