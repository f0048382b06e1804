// SPDX-License-Identifier: Apache-2.0

package container

// This file lowers the priority of a standby JVM while it loads, where it can be raised again.

import (
	"errors"
	"fmt"
	"os"
	"strconv"

	"golang.org/x/sys/unix"
)

// standbyNice is the niceness of a standby JVM. It makes the JVM yield to the worker without starving it.
const standbyNice = 15

// slowDown lowers the priority of a process that has just started, and reports whether it did. It does so only if this process may raise
// priorities again, because a permanently slow worker would be worse than a late one.
func slowDown(pid int) bool {
	own, err := niceness(0)
	return err == nil && mayRaise(own) && unix.Setpriority(unix.PRIO_PROCESS, pid, standbyNice) == nil
}

// speedUp gives all threads of a process this process's own priority.
func speedUp(pid int) error {
	own, err := niceness(0)
	if err != nil {
		return err
	}
	for {
		slow := false
		tasks, err := os.ReadDir("/proc/" + strconv.Itoa(pid) + "/task")
		if err != nil {
			return fmt.Errorf("list threads: %w", err)
		}
		for _, task := range tasks {
			tid, err := strconv.Atoi(task.Name())
			if err != nil {
				continue
			}
			n, err := niceness(tid)
			if err == nil && n != own {
				// A new thread inherits its parent's priority, so repeat until no slow thread is left.
				slow = true
				err = unix.Setpriority(unix.PRIO_PROCESS, tid, own)
			}
			if err != nil && !errors.Is(err, unix.ESRCH) {
				return fmt.Errorf("raise priority: %w", err)
			}
		}
		if !slow {
			return nil
		}
	}
}

// niceness returns the niceness of a thread, or of the caller if tid is 0. The system call returns 20 minus that value.
func niceness(tid int) (int, error) {
	raw, err := unix.Getpriority(unix.PRIO_PROCESS, tid)
	return 20 - raw, err
}
