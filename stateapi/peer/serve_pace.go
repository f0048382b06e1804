// SPDX-License-Identifier: Apache-2.0

// This file keeps the transfer of a load from filling the link's queue while look-ups arrive, each of which would wait in that queue.
//
// The link's rate is unknown and changes, so the transfer runs without a limit for a moment (a free run), and then stays a little below the
// rate that it has reached (a paced run). A transfer that the disk or the receiver limits fills no queue, and is not paced.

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
	// pacedPart is the fraction of the rate measured in a free run to which the paced run is limited.
	pacedPart = 0.85
	// saturated is the fraction of a free run's time for which the network must have been the bottleneck, or else no paced run follows.
	saturated = 0.9
)

// pacer limits the sending rate of one connection for as long as the connection sends shards to a load.
type pacer struct {
	mu      sync.Mutex
	senders int
	stop    func() // ends the goroutine and waits for it
}

// pace notes that a shard is being sent, until end is called. The connection's pacer runs while any shard is being sent.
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
		run, err := measureRun(ctx, socket)
		if err != nil {
			return
		}
		run.hadLookUps = v.host.lookUps.Load() != lookUps
		limit := run.limit(previous)
		previous = run.rate
		if limit == 0 {
			continue
		}
		err = errors.Join(setRate(socket, limit), clock.Wait(ctx, pacedRun), setRate(socket, 0))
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

// freeRunResult holds the measurements of a period in which a transfer ran without a rate limit.
type freeRunResult struct {
	rate       float64 // in bytes a second
	sending    float64 // the fraction of the time in which only the network has limited the transfer
	hadLookUps bool
}

// limit returns the rate for the following paced run in bytes a second, or 0 if the transfer need not be paced. previous is the rate of the
// preceding free run.
func (r freeRunResult) limit(previous float64) uint64 {
	if !r.hadLookUps || r.sending < saturated {
		return 0
	}
	return uint64(pacedPart * max(r.rate, previous)) // Lost packets can make one measurement far too low.
}

func measureRun(ctx context.Context, socket syscall.RawConn) (freeRunResult, error) {
	began := time.Now()
	bytesBefore, sendingBefore, err := delivered(socket)
	if err := errors.Join(err, clock.Wait(ctx, freeRun)); err != nil {
		return freeRunResult{}, err
	}
	bytes, sending, err := delivered(socket)
	seconds := time.Since(began).Seconds()
	return freeRunResult{rate: float64(bytes-bytesBefore) / seconds, sending: (sending - sendingBefore).Seconds() / seconds}, err
}

func delivered(socket syscall.RawConn) (bytes uint64, sending time.Duration, err error) {
	closed := socket.Control(func(fd uintptr) { bytes, sending, err = platform.Delivered(fd) })
	return bytes, sending, errors.Join(closed, err)
}

func setRate(socket syscall.RawConn, rate uint64) (err error) {
	closed := socket.Control(func(fd uintptr) { err = platform.Pace(fd, rate) })
	return errors.Join(closed, err)
}
