// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"errors"
	"net"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/internal/testbed"
)

// dropPackets makes the kernel ignore all that arrives for a connection, as if its machine were lost.
func dropPackets(conn *net.TCPConn) error {
	socket, err := conn.SyscallConn()
	if err != nil {
		return err
	}
	nothing := unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
	closed := socket.Control(func(fd uintptr) {
		err = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &nothing)
	})
	return errors.Join(closed, err)
}

func TestTheConnectionToALostMemberBreaks(t *testing.T) {
	t.Parallel()
	for name, request := range map[string]string{"Idle": "", "WithARequest": "ping"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			check := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
			check(err)
			defer func() { _ = listener.Close() }()
			d := &dialer{lookup: net.DefaultResolver.LookupHost, servers: []string{listener.Addr().String(), "second:1", "third:1"}}
			client, _, err := d.connect(t.Context(), "tcp", d.servers[0], time.Minute)
			check(err)
			defer func() { _ = client.Close() }()
			member, err := listener.AcceptTCP()
			check(err)
			defer func() { _ = member.Close() }()
			check(member.SetKeepAlive(false))
			err = dropPackets(member)
			if errors.Is(err, syscall.EPERM) { // Some kernels allow an ordinary account no filter on a TCP socket.
				testbed.NeedRoot(t, "to filter a socket")
			}
			check(err)
			check(client.SetDeadline(time.Now().Add(time.Minute))) // The default settings would take longer.
			if _, err = client.Write([]byte(request)); err == nil {
				_, err = client.Read(make([]byte, 1))
			}
			if !errors.Is(err, syscall.ETIMEDOUT) {
				t.Errorf("the connection ended with %v", err)
			}
		})
	}
}
