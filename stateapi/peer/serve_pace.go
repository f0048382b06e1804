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
	// pacedPart is the fraction of its measured full speed to which a transfer is limited, so that look-ups do not queue behind it.
	pacedPart = 0.85
	// saturated is the fraction of the measuring time for which the network must have been a transfer's bottleneck. Below it the transfer
	// fills no queue, and is not limited.
	saturated = 0.9
)

// pacer limits the sending rate of one connection for as long as the connection sends shards to a load, so that the load's look-ups do not
// queue behind them.
type pacer struct {
	mu      sync.Mutex
	senders int
	stop    func() // ends the goroutine that runs runPacer, and waits for it
}

// pace notes that a shard is being sent to a load, until end is called. While any shard is being sent, the connection's rate is limited
// whenever look-ups would queue behind it.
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

// runPacer repeatedly measures a connection's full speed for a moment, and then limits the connection to a little less if look-ups have
// competed with it, until ctx ends. It gives up on a socket that cannot be limited, which only costs latency.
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
	socket, _ := tcp.SyscallConn() // The error is ignored, because the socket is then nil and the transfer is not paced.
	return socket
}

// freeRunResult holds the measurements of a period in which a transfer ran without a rate limit.
type freeRunResult struct {
	rate       float64 // the transfer's measured speed, in bytes a second
	sending    float64 // the fraction of the time in which only the network has limited the transfer
	hadLookUps bool
}

// limit returns the rate in bytes a second to which the transfer is limited next, or 0 for no limit if no look-up has arrived or the
// network was not the bottleneck. previous is the rate of the preceding measurement.
func (r freeRunResult) limit(previous float64) uint64 {
	if !r.hadLookUps || r.sending < saturated {
		return 0
	}
	// The limit is based on the higher of the last two measured rates, because lost packets can make one measurement far too low.
	return uint64(pacedPart * max(r.rate, previous))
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
