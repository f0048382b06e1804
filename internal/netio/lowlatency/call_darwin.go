// SPDX-License-Identifier: Apache-2.0

// This file makes ordinary system calls, because macOS supports no others.

package lowlatency

import (
	"errors"
	"syscall"
)

func read(fd uintptr, b []byte) (int, syscall.Errno)  { return call(syscall.Read, fd, b) }
func write(fd uintptr, b []byte) (int, syscall.Errno) { return call(syscall.Write, fd, b) }

// call reads or writes once; b is not empty.
func call(do func(int, []byte) (int, error), fd uintptr, b []byte) (int, syscall.Errno) {
	for {
		n, err := do(int(fd), b[:min(len(b), most)])
		if errno, _ := errors.AsType[syscall.Errno](err); errno != syscall.EINTR {
			return max(n, 0), errno
		}
	}
}
