// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file finds the slots whose ports other programs have. The supervisor's entry withholds them, so Nimbus moves their executors at
// once. A port is tried only after a worker has failed on it, because each try occupies it for a moment.

import (
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"strconv"
	"syscall"
	"time"
)

// startSpan is the time after its launch within which a worker has opened its port.
const startSpan = 2 * time.Minute

// failedOnPort reports whether a worker that has exited could not have its port, and withholds that if so.
func (p *port) failedOnPort(w *running) bool {
	if len(p.alive) > 1 || time.Since(w.followed) > startSpan {
		return false
	}
	taken := p.isTaken()
	if taken && !p.board.isTaken(p.number) {
		p.log.Warn("another program has the port, so it is no longer offered")
	}
	p.board.setTaken(p.number, taken)
	return taken
}

// offerIfFree offers a withheld port again once it is free.
func (p *port) offerIfFree() {
	if len(p.alive) > 0 || !p.board.isTaken(p.number) || p.isTaken() {
		return
	}
	p.log.Info("the port is free again")
	p.board.setTaken(p.number, false)
}

// isTaken reports whether something keeps a worker from listening on the port.
func (p *port) isTaken() bool {
	ln, err := new(net.ListenConfig).Listen(context.Background(), "tcp", net.JoinHostPort(p.cfg.BindHost, strconv.Itoa(p.number)))
	if err == nil {
		_ = ln.Close() // It was never used.
	}
	return errors.Is(err, syscall.EADDRINUSE)
}

func (b *board) isTaken(port int) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.taken[int64(port)]
}

func (b *board) setTaken(port int, taken bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.taken[int64(port)] == taken {
		return
	}
	b.taken[int64(port)] = true
	if !taken {
		delete(b.taken, int64(port))
	}
	select {
	case b.takenChanged <- struct{}{}:
	default:
	}
}

// takenPorts returns the ports that other programs have, ascending.
func (b *board) takenPorts() []int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Sorted(maps.Keys(b.taken))
}
