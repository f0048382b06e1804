// SPDX-License-Identifier: Apache-2.0

package multilang

// This file ties a child's life to the worker's on Linux.

import (
	"errors"
	"fmt"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// childAttributes makes a child the leader of a process group. A worker that is killed takes its children along, also those that do
// not read their stdin.
func childAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}

// await waits for the end and leaves the child unreaped: as long as it is there, nobody else can have its process group's number.
func (p *process) await() {
	defer close(p.exited)
	if p.awaitPolled() != nil {
		for errors.Is(unix.Waitid(unix.P_PID, p.pid, nil, unix.WEXITED|unix.WNOWAIT, nil), unix.EINTR) { // takes a thread
		}
	}
}

// awaitPolled waits among all else that the runtime waits for.
func (p *process) awaitPolled() error {
	fd, err := unix.PidfdOpen(p.pid, unix.PIDFD_NONBLOCK)
	if err != nil {
		return err
	}
	file := os.NewFile(uintptr(fd), "child")
	defer func() { _ = file.Close() }()
	conn, err := file.SyscallConn()
	if err != nil {
		return err
	}
	return conn.Read(func(uintptr) bool {
		var info unix.Siginfo
		err := unix.Waitid(unix.P_PID, p.pid, &info, unix.WEXITED|unix.WNOWAIT|unix.WNOHANG, nil)
		return err != nil || info.Signo != 0
	})
}

// adoptOrphans makes this process the parent of what its children leave behind, so that those leave no zombie.
func adoptOrphans() error {
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		return fmt.Errorf("become the parent of children's orphans: %w", err)
	}
	return nil
}
