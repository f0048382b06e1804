// SPDX-License-Identifier: Apache-2.0

package multilang

// This file reads and writes pipes without telling the scheduler. The pipes never block, so it need not know; telling it, it wakes its
// monitor's thread, each time that a child's message comes to an idle worker, which costs the child more than all else does.
//
// Nor does the runtime's poller know of a child's stdout: it would be woken by each message, also by those that come while we read or rest, and
// it is the child that spends its time on waking. A bell tells it instead, which is only armed while a reader sleeps.

import (
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// output is our end of a child's stdout.
type output struct {
	vigil *vigil // set before the first read

	file  *os.File // blocks nobody, and the poller does not know it
	pipe  syscall.RawConn
	bell  *os.File // an epoll instance with the pipe in it
	ring  syscall.RawConn
	armed bool // the reader's
}

// openOutput makes a pipe and gives the child's end beside ours.
func openOutput() (*output, *os.File, error) {
	var fds [2]int
	if err := unix.Pipe2(fds[:], unix.O_CLOEXEC); err != nil {
		return nil, nil, os.NewSyscallError("pipe2", err)
	}
	o := &output{file: os.NewFile(uintptr(fds[0]), "stdout of a child")} // while it blocks, else the poller gets it
	theirs := os.NewFile(uintptr(fds[1]), "a child's stdout")
	if err := o.open(fds[0]); err != nil {
		return nil, nil, errors.Join(err, o.Close(), theirs.Close())
	}
	return o, theirs, nil
}

func (o *output) open(fd int) error {
	if err := unix.SetNonblock(fd, true); err != nil {
		return os.NewSyscallError("fcntl", err)
	}
	bell, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return os.NewSyscallError("epoll_create1", err)
	}
	if err = unix.SetNonblock(bell, true); err == nil {
		err = unix.EpollCtl(bell, unix.EPOLL_CTL_ADD, fd, &unix.EpollEvent{Fd: int32(fd)})
	}
	o.bell = os.NewFile(uintptr(bell), "bell of a child")
	if err != nil {
		return fmt.Errorf("watch a pipe: %w", err)
	}
	if o.pipe, err = o.file.SyscallConn(); err == nil {
		o.ring, err = o.bell.SyscallConn()
	}
	return err
}

// Close ends a Read too.
func (o *output) Close() error {
	var err error
	if o.bell != nil {
		err = o.bell.Close()
	}
	return errors.Join(err, o.file.Close())
}

func (o *output) Read(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	var n int
	var errno syscall.Errno
	watching := o.vigil.begin()
	var closed error
	err := o.ring.Read(func(bell uintptr) bool {
		if o.armed {
			o.armed = !rang(bell)
		}
		closed = o.pipe.Read(func(fd uintptr) bool {
			n, errno = raw(syscall.SYS_READ, fd, p)
			if watching {
				watching = false
				for began := time.Now(); errno == syscall.EAGAIN && time.Since(began) < vigilTime; {
					n, errno = raw(syscall.SYS_READ, fd, p)
				}
				o.vigil.end(errno != syscall.EAGAIN)
			}
			if errno == syscall.EAGAIN && !o.armed {
				arm(bell, fd)
				o.armed = true
			}
			return true
		})
		return closed != nil || errno != syscall.EAGAIN
	})
	if watching { // the pipe is closed
		o.vigil.end(false)
	}
	switch {
	case err != nil:
		return 0, err
	case closed != nil:
		return 0, closed
	case errno != 0:
		return 0, os.NewSyscallError("read", errno)
	case n == 0:
		return 0, io.EOF
	}
	return n, nil
}

// arm has the bell ring once, for what comes or came since the last read.
func arm(bell, fd uintptr) {
	event := unix.EpollEvent{Events: unix.EPOLLIN | unix.EPOLLONESHOT, Fd: int32(fd)}
	_, _, _ = syscall.RawSyscall6(syscall.SYS_EPOLL_CTL, bell, unix.EPOLL_CTL_MOD, fd, uintptr(unsafe.Pointer(&event)), 0, 0)
}

// rang says whether the bell has rung, after which it is silent.
func rang(bell uintptr) bool {
	var event unix.EpollEvent
	n, _, _ := syscall.RawSyscall6(syscall.SYS_EPOLL_PWAIT, bell, uintptr(unsafe.Pointer(&event)), 1, 0, 0, 0)
	return n == 1
}

// tryWrite writes what the pipe takes now.
func tryWrite(conn syscall.RawConn, p []byte) int {
	if len(p) == 0 {
		return 0
	}
	n := 0
	err := conn.Write(func(fd uintptr) bool {
		n, _ = raw(syscall.SYS_WRITE, fd, p)
		return true
	})
	if err != nil {
		return 0
	}
	return max(n, 0)
}

// raw makes a system call that does not block.
func raw(call, fd uintptr, p []byte) (int, syscall.Errno) {
	for {
		n, _, errno := syscall.RawSyscall(call, fd, uintptr(unsafe.Pointer(&p[0])), uintptr(len(p)))
		switch errno {
		case syscall.EINTR:
		case 0:
			return int(n), 0
		default:
			return 0, errno
		}
	}
}
