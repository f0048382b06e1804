// SPDX-License-Identifier: Apache-2.0

// This file is the timer. It is the kernel's, which also keeps times below the millisecond to which an idle Go process rounds.

package lowlatency

import (
	"context"
	"os"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Alarm rings once for all calls of Set since it last rang. It holds a file until Run has returned.
type Alarm struct {
	file *os.File
	raw  syscall.RawConn
	set  atomic.Bool
}

// NewAlarm makes one that is not set.
func NewAlarm() (*Alarm, error) {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("timerfd_create", err)
	}
	a := &Alarm{file: os.NewFile(uintptr(fd), "alarm")}
	a.raw, err = a.file.SyscallConn()
	return a, err
}

// Set has it ring after a time above 0, unless it is set already. Any goroutine may call it.
func (a *Alarm) Set(after time.Duration) {
	if a.set.Swap(true) {
		return
	}
	_ = a.raw.Control(func(fd uintptr) { // it fails only after Run
		spec := unix.ItimerSpec{Value: unix.NsecToTimespec(int64(after))}
		_, _, _ = syscall.RawSyscall6(unix.SYS_TIMERFD_SETTIME, fd, 0, uintptr(unsafe.Pointer(&spec)), 0, 0, 0)
	})
}

// Run calls ring each time, until ctx ends.
func (a *Alarm) Run(ctx context.Context, ring func()) {
	context.AfterFunc(ctx, func() { _ = a.file.Close() }) // nothing is written
	for count := make([]byte, 8); ; ring() {
		if _, err := a.file.Read(count); err != nil {
			return
		}
		a.set.Store(false)
	}
}
