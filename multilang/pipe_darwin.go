// SPDX-License-Identifier: Apache-2.0

package multilang

// This file reads and writes a child's pipes on macOS, through the runtime's poller.

import (
	"os"
	"syscall"
)

// output is our end of a child's stdout.
type output struct {
	*os.File

	vigil *vigil // not used, since a reader always sleeps here
}

// openOutput makes a pipe and gives the child's end beside ours.
func openOutput() (*output, *os.File, error) {
	ours, theirs, err := os.Pipe()
	if err != nil {
		return nil, nil, err
	}
	return &output{File: ours}, theirs, nil
}

// tryWrite writes what the pipe takes now.
func tryWrite(conn syscall.RawConn, p []byte) int {
	n := 0
	_ = conn.Write(func(fd uintptr) bool { // the writer's goroutine meets the same error
		n, _ = syscall.Write(int(fd), p)
		return true
	})
	return max(n, 0)
}
