// SPDX-License-Identifier: Apache-2.0

package multilang

// This file waits for a child on macOS. There is no /proc, so only the child's process group is ended with it.

import (
	"errors"
	"syscall"

	"golang.org/x/sys/unix"
)

// childAttributes makes a child the leader of a process group.
func childAttributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

// await waits for the end and leaves the child unreaped: as long as it is there, nobody else can have its process group's number.
func (p *process) await() {
	defer close(p.exited)
	queue, err := unix.Kqueue()
	if err != nil {
		return // the child counts as ended, so it is killed and started again
	}
	defer unix.Close(queue) //nolint:errcheck // holds nothing
	events := []unix.Kevent_t{{Ident: uint64(p.pid), Filter: unix.EVFILT_PROC, Flags: unix.EV_ADD, Fflags: unix.NOTE_EXIT}}
	if _, err := unix.Kevent(queue, events, nil, nil); err != nil {
		return // ESRCH: it has ended already
	}
	for {
		if _, err := unix.Kevent(queue, nil, events, nil); !errors.Is(err, unix.EINTR) {
			return
		}
	}
}

// adoptOrphans does nothing; launchd reaps what children leave behind.
func adoptOrphans() error { return nil }
