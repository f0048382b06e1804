// SPDX-License-Identifier: Apache-2.0

package platform

// This file asks macOS about sockets.

import (
	"errors"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// MaxSocketPath is the length of the longest path that fits into the address of a Unix socket.
const MaxSocketPath = 103

// PollHangUp is the poll event of a socket whose peer has closed it.
const PollHangUp = unix.POLLHUP

// Peer returns the user and the process at the other end of a Unix socket.
func Peer(fd uintptr) (uid, pid int, err error) {
	cred, err := unix.GetsockoptXucred(int(fd), unix.SOL_LOCAL, unix.LOCAL_PEERCRED)
	if err != nil {
		return 0, 0, err
	}
	pid, err = unix.GetsockoptInt(int(fd), unix.SOL_LOCAL, unix.LOCAL_PEERPID)
	return int(cred.Uid), pid, err
}

// ShortPath returns the path of an open directory; macOS has no shorter one.
func ShortPath(dir *os.File) string { return dir.Name() }

// SocketPair returns two connected sockets that no child process inherits.
func SocketPair() ([2]int, error) {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM, 0)
	if err == nil {
		unix.CloseOnExec(fds[0])
		unix.CloseOnExec(fds[1])
	}
	return fds, err
}

// Retransmits is always false, because workers that talk over a network run only on Linux.
func Retransmits(uintptr) bool { return false }

// Delivered is not available on macOS.
func Delivered(uintptr) (bytes uint64, sending time.Duration, err error) {
	return 0, 0, errors.ErrUnsupported
}

// Pace is not available on macOS.
func Pace(uintptr, uint64) error { return errors.ErrUnsupported }

// LimitUnacknowledged is not available on macOS.
func LimitUnacknowledged(uintptr, time.Duration) error { return errors.ErrUnsupported }
