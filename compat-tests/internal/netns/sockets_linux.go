// SPDX-License-Identifier: Apache-2.0

// This file lists a machine's listening sockets, and connects from a machine.

package netns

import (
	"context"
	"net"
	"os"
	"os/exec"
	"runtime"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/internal/testbed"
)

// Listening returns the local addresses of a machine's listening TCP sockets and of its UDP sockets.
func (n *Network) Listening(name string) (addresses []string) {
	out, err := exec.CommandContext(n.t.Context(), "ss", "--net", n.space(name), "--no-header", "--listening", "--tcp", "--udp", "--numeric").Output()
	testbed.Must(n.t, err)
	for line := range strings.Lines(string(out)) {
		const local = 4
		addresses = append(addresses, strings.Fields(line)[local])
	}
	return addresses
}

// Dial connects from a machine to an IP address with a port.
func (n *Network) Dial(ctx context.Context, name, address string) (net.Conn, error) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread() // The thread must return and live on, because the daemons that it has started would end with it.
	home, err := os.Open("/proc/thread-self/ns/net")
	testbed.Must(n.t, err)
	space, err := os.Open("/var/run/netns/" + n.space(name))
	testbed.Must(n.t, err, unix.Setns(int(space.Fd()), unix.CLONE_NEWNET))
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	testbed.Must(n.t, unix.Setns(int(home.Fd()), unix.CLONE_NEWNET), home.Close(), space.Close())
	return conn, err
}
