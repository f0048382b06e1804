// SPDX-License-Identifier: Apache-2.0

package platform

// This file asks Linux about sockets.

import (
	"fmt"
	"math"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// MaxSocketPath is the length of the longest path that fits into the address of a Unix socket.
const MaxSocketPath = 107

// PollHangUp is the poll event of a socket whose peer has closed it.
const PollHangUp = unix.POLLRDHUP

// Peer returns the user and the process at the other end of a Unix socket.
func Peer(fd uintptr) (uid, pid int, err error) {
	cred, err := unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED)
	if err != nil {
		return 0, 0, err
	}
	return int(cred.Uid), int(cred.Pid), nil
}

// ShortPath returns a path to an open directory that is short enough for the address of a socket in it.
func ShortPath(dir *os.File) string { return fmt.Sprintf("/proc/self/fd/%d", dir.Fd()) }

// SocketPair returns two connected sockets that no child process inherits.
func SocketPair() ([2]int, error) {
	return unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
}

// Retransmits reports whether a TCP socket is repeating data that its peer has not acknowledged.
func Retransmits(fd uintptr) bool {
	info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
	return err == nil && info.Retransmits > 0
}

// Delivered returns how many bytes the other end of a TCP socket has acknowledged, and for how long the socket has had bytes to send
// that the receiver had room for. In that time, only the network has limited it.
func Delivered(fd uintptr) (bytes uint64, sending time.Duration, err error) {
	info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
	if err != nil {
		return 0, 0, err
	}
	return info.Bytes_acked, time.Duration(info.Busy_time-info.Rwnd_limited) * time.Microsecond, nil
}

// Pace makes the kernel spread the packets of a TCP socket evenly, at so many bytes a second. 0 removes the limit.
func Pace(fd uintptr, rate uint64) error {
	if rate == 0 {
		rate = math.MaxUint64
	}
	return unix.SetsockoptUint64(int(fd), unix.SOL_SOCKET, unix.SO_MAX_PACING_RATE, rate)
}

// LimitUnacknowledged makes the kernel break a TCP connection whose data has not been acknowledged within a time.
func LimitUnacknowledged(fd uintptr, limit time.Duration) error {
	return unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(limit.Milliseconds()))
}
