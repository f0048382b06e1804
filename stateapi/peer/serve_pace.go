// SPDX-License-Identifier: Apache-2.0

// This file keeps the transfer of a load from filling the link's queue while look-ups arrive, each of which would wait in that queue.
//
// The link's rate is unknown and changes, so the transfer runs freely for a moment, and then stays a little below what it has reached.

package peer

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"sync"
	"syscall"
	"time"

	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/internal/sys/platform"
)

const (
	freeRun  = 150 * time.Millisecond
	pacedRun = 1850 * time.Millisecond
	// pacedPart is the part of the measured rate that a paced transfer gets.
	pacedPart = 0.85
)

// pacer paces one connection for as long as it sends shards.
type pacer struct {
	mu      sync.Mutex
	senders int
	stop    func() // ends the goroutine and waits for it
}

// pace notes that a shard is being sent, until end is called.
func (v *serverConn) pace(ctx context.Context) (end func()) {
	p := &v.pacer
	p.mu.Lock()
	defer p.mu.Unlock()
	p.senders++
	if p.senders == 1 {
		ctx, cancel := context.WithCancel(ctx)
		var running sync.WaitGroup
		running.Go(func() { v.runPacer(ctx) })
		p.stop = func() {
			cancel()
			running.Wait()
		}
	}
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.senders--
		if p.senders == 0 {
			p.stop()
		}
	}
}

// runPacer alternates between free and paced runs until ctx ends. It gives up on a socket that cannot be paced, which only costs latency.
func (v *serverConn) runPacer(ctx context.Context) {
	socket := socketOf(v.conn)
	if socket == nil {
		return
	}
	var previous float64
	for {
		lookUps := v.host.lookUps.Load()
		rate, err := measureRate(ctx, socket)
		if err != nil {
			return
		}
		usual := max(rate, previous) // A pause of either side would make one measurement far too low.
		previous = rate
		if v.host.lookUps.Load() == lookUps {
			continue
		}
		err = errors.Join(setRate(socket, uint64(pacedPart*usual)), clock.Wait(ctx, pacedRun), setRate(socket, 0))
		if err != nil {
			return
		}
	}
}

func socketOf(c net.Conn) syscall.RawConn {
	if secured, ok := c.(*tls.Conn); ok {
		c = secured.NetConn()
	}
	tcp, ok := c.(*net.TCPConn)
	if !ok {
		return nil
	}
	socket, _ := tcp.SyscallConn() // nil after an error
	return socket
}

// measureRate returns the bytes a second that a socket delivers during a free run.
func measureRate(ctx context.Context, socket syscall.RawConn) (float64, error) {
	began := time.Now()
	before, err := bytesDelivered(socket)
	if err := errors.Join(err, clock.Wait(ctx, freeRun)); err != nil {
		return 0, err
	}
	after, err := bytesDelivered(socket)
	return float64(after-before) / time.Since(began).Seconds(), err
}

func bytesDelivered(socket syscall.RawConn) (bytes uint64, err error) {
	closed := socket.Control(func(fd uintptr) { bytes, err = platform.BytesDelivered(fd) })
	return bytes, errors.Join(closed, err)
}

func setRate(socket syscall.RawConn, rate uint64) (err error) {
	closed := socket.Control(func(fd uintptr) { err = platform.Pace(fd, rate) })
	return errors.Join(closed, err)
}
