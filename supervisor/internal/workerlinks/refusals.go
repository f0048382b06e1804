// SPDX-License-Identifier: Apache-2.0

// This file finds the workers to which connections fail at once, as they do behind a firewall that rejects them. Such attempts leave
// nothing in the kernel's table.

package workerlinks

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/gust-stream/gust/thrift/monitor"
)

const (
	// dialTimeout is enough for a rejection. An attempt without any answer is left to the table of sockets.
	dialTimeout = 300 * time.Millisecond
	// maxDials limits the attempts of one look.
	maxDials = 16
)

// reach is what is known about a worker to which this machine has no connection.
type reach int

const (
	// untried is the state at the first look, which gives the workers time to connect.
	untried reach = iota
	refused
	// accepted needs no further attempt, because no worker here has anything to send there.
	accepted
)

type unconnected struct {
	worker remoteWorker
	reach  reach
}

// refusals holds the workers without a connection from this machine, by address.
type refusals map[netip.AddrPort]unconnected

// next returns the refusals after a look at the sockets, and the addresses to try.
func (r refusals) next(workers map[netip.AddrPort]remoteWorker, sockets []socket) (_ refusals, due []netip.AddrPort) {
	hasSocket := map[netip.AddrPort]bool{}
	for _, s := range sockets {
		hasSocket[s.remote] = true
	}
	next := refusals{}
	for address, worker := range workers {
		before := r[address]
		switch {
		case hasSocket[address]:
		case before.worker != worker:
			next[address] = unconnected{worker: worker}
		case before.reach == accepted || len(due) == maxDials:
			next[address] = before
		default:
			next[address] = before
			due = append(due, address)
		}
	}
	return next, due
}

// try connects to the addresses, sends nothing, and stores the results.
func (r refusals) try(ctx context.Context, addresses []netip.AddrPort) {
	results := make([]reach, len(addresses))
	var dials sync.WaitGroup
	for i, address := range addresses {
		dials.Go(func() { results[i] = dial(ctx, address) })
	}
	dials.Wait()
	for i, address := range addresses {
		r[address] = unconnected{r[address].worker, results[i]}
	}
}

func dial(ctx context.Context, address netip.AddrPort) reach {
	dialer := net.Dialer{Timeout: dialTimeout}
	conn, err := dialer.DialContext(ctx, "tcp", address.String())
	if err == nil {
		_ = conn.Close() // Nothing was written.
		return accepted
	}
	if fault, ok := errors.AsType[net.Error](err); ok && fault.Timeout() {
		return untried
	}
	return refused
}

func (r refusals) links() (links []monitor.WorkerLink) {
	for address, u := range r {
		if u.reach == refused {
			links = append(links, monitor.WorkerLink{Topology: u.worker.topology, Supervisor: u.worker.supervisor, RefusedPort: int64(address.Port())})
		}
	}
	return links
}
