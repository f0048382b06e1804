// SPDX-License-Identifier: Apache-2.0

package container

// This file waits, in one goroutine, for any of the workers to exit.

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sys/unix"
)

// pollEvery is how often workers are polled where the kernel has no pidfds.
const pollEvery = 100 * time.Millisecond

// watch sleeps until a worker ends or it is woken.
type watch struct {
	event int // an eventfd
}

func newWatch() (*watch, error) {
	event, err := eventfd()
	if err != nil {
		return nil, err
	}
	return &watch{event: event}, nil
}

// wake makes run reload the list of workers.
func (w *watch) wake() {
	var one [8]byte
	binary.NativeEndian.PutUint64(one[:], 1)
	_, _ = unix.Write(w.event, one[:]) // it can only fail when it is full, and then run wakes anyway
}

func (w *watch) close() error { return unix.Close(w.event) }

// run reaps workers as they end, until ctx does.
func (w *watch) run(ctx context.Context, workers func() []*Worker) error {
	stop := context.AfterFunc(ctx, w.wake)
	defer stop()
	for ctx.Err() == nil {
		fds := []unix.PollFd{{Fd: int32(w.event), Events: unix.POLLIN}}
		timeout := -1
		watched := workers()
		for _, worker := range watched {
			fd := -1
			if worker.handle != nil {
				fd = worker.handle.pollFD()
			}
			if fd < 0 {
				timeout = int(pollEvery.Milliseconds())
				continue
			}
			fds = append(fds, unix.PollFd{Fd: int32(fd), Events: unix.POLLIN})
		}
		if _, err := unix.Poll(fds, timeout); err != nil && !errors.Is(err, unix.EINTR) {
			return fmt.Errorf("wait for workers: %w", err)
		}
		var drain [8]byte
		_, _ = unix.Read(w.event, drain[:]) // it is fine if nothing is pending
		for _, worker := range watched {
			if worker.ended() {
				worker.reap()
			}
		}
	}
	return nil
}
