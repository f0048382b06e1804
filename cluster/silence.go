// SPDX-License-Identifier: Apache-2.0

// This file notices that the machine of an ensemble's member is lost. The client library would wait for two thirds of the session timeout,
// and until then Nimbus could neither take over nor replace the supervisor on that machine. The kernel of a slow or frozen member still
// answers, so that member keeps its clients until their requests have filled its buffers.

package cluster

import (
	"net"
	"syscall"
	"time"

	"github.com/gust-stream/gust/internal/sys/platform"
)

// silentSeconds is how long a member's machine may be silent. A change of members keeps the session, so a false alarm costs little.
const silentSeconds = 3

// leaveSilentMachines makes the connections of a dialer break when their server's machine stops answering.
func leaveSilentMachines(d *net.Dialer) {
	d.KeepAliveConfig = net.KeepAliveConfig{Enable: true, Idle: time.Second, Interval: time.Second, Count: silentSeconds - 1}
	d.Control = func(_, _ string, socket syscall.RawConn) error {
		// The kernel sends no keep-alive while a request is unacknowledged. If this fails, the library's timeout remains.
		return socket.Control(func(fd uintptr) { _ = platform.LimitUnacknowledged(fd, silentSeconds*time.Second) })
	}
}
