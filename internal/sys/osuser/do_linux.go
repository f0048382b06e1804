// SPDX-License-Identifier: Apache-2.0

package osuser

// This file has one thread take a user's rights for a while.

import (
	"errors"
	"fmt"
	"runtime"

	"golang.org/x/sys/unix"
)

// Do runs work with the user's rights and none of root's. So whatever links he has laid, and whenever, it touches nothing that he could
// not touch himself, and what it makes is his. Goroutines that work starts do not have his rights but root's; it must start no process.
func (a *Account) Do(work func() error) error {
	if a == nil {
		return work()
	}
	groups, err := unix.Getgroups()
	if err != nil {
		return fmt.Errorf("act as user %s: %w", a.Name, err)
	}
	done := make(chan error, 1)
	go func() {
		runtime.LockOSThread()
		uid, gid := unix.Geteuid(), unix.Getegid()
		err := errors.Join(unix.Setgroups(a.Groups), setEffective(unix.SYS_SETRESGID, a.GID), setEffective(unix.SYS_SETRESUID, a.UID))
		if err == nil && (unix.Geteuid() != a.UID || unix.Getegid() != a.GID) {
			err = unix.EOVERFLOW // on machines of 32 bits these calls take ids of 16
		}
		if err == nil {
			err = work()
		} else {
			err = fmt.Errorf("act as user %s: %w", a.Name, err)
		}
		// A thread that cannot go back stays locked, and so ends with this goroutine.
		if errors.Join(setEffective(unix.SYS_SETRESUID, uid), setEffective(unix.SYS_SETRESGID, gid), unix.Setgroups(groups)) == nil {
			runtime.UnlockOSThread()
		}
		done <- err
	}()
	return <-done
}

// setEffective changes this thread alone, as unix.Setgroups does; unix.Setresuid would change all. The real and the saved id stay root's,
// so the user can neither signal nor trace the thread.
func setEffective(call uintptr, id int) error {
	const keep = ^uintptr(0)
	if _, _, errno := unix.RawSyscall(call, keep, uintptr(id), keep); errno != 0 {
		return errno
	}
	return nil
}
