// SPDX-License-Identifier: Apache-2.0

// Telling a lost machine from a Nimbus that is only slow.
//
// The kernel answers TCP keep-alives and accepts connections however starved or frozen its processes are, and whatever ZooKeeper does. A
// short session timeout would end a slow Nimbus's lead too, so the standbys watch the machine instead.

package election

import (
	"context"
	"errors"
	"net"
	"syscall"
	"time"
)

const (
	// DefaultLostAfter is Deps.LostAfter unless the operator has set a session timeout.
	DefaultLostAfter = 6 * time.Second

	// An idle connection breaks after keepAliveCount + 1 seconds without an answer.
	keepAliveCount = 3
	keepAliveLimit = (keepAliveCount + 1) * time.Second
	// confirmTimeout bounds each step of the last check before an eviction. It lets TCP repeat a lost packet once.
	confirmTimeout = 2 * time.Second
)

// dial connects to a candidate, and has the kernel check the connection every second.
func dial(ctx context.Context, addr string, timeout time.Duration) (net.Conn, error) {
	keepAlive := net.KeepAliveConfig{Enable: true, Idle: time.Second, Interval: time.Second, Count: keepAliveCount}
	return (&net.Dialer{Timeout: timeout, KeepAliveConfig: keepAlive}).DialContext(ctx, "tcp", addr)
}

// isSilence reports whether an error of a connection means that the other machine has not answered.
func isSilence(err error) bool {
	if timeout, ok := errors.AsType[net.Error](err); ok && timeout.Timeout() {
		return true
	}
	return errors.Is(err, syscall.EHOSTUNREACH) || errors.Is(err, syscall.ENETUNREACH)
}

// lastAnswer returns when a machine last answered, given how a connection to it has just ended.
func lastAnswer(end error, now time.Time) time.Time {
	if isSilence(end) {
		return now.Add(-keepAliveLimit)
	}
	return now
}

// isLost checks whether the machine at addr is lost, if by the end of that check it has not answered for LostAfter. This Nimbus must reach
// ZooKeeper first, because it may be the one that is cut off, and would otherwise evict a healthy leader when its link returns.
func (el *Elector) isLost(ctx context.Context, addr string, answered time.Time) bool {
	if el.LostAfter == 0 || time.Since(answered)+confirmTimeout < el.LostAfter {
		return false
	}
	reading, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	if _, err := el.Store.Candidates(reading); err != nil {
		return false
	}
	conn, err := dial(ctx, addr, confirmTimeout)
	if err == nil {
		_ = conn.Close() // Nothing was sent.
		return false
	}
	return ctx.Err() == nil && isSilence(err) && time.Since(answered) >= el.LostAfter
}
