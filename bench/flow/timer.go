// SPDX-License-Identifier: Apache-2.0

package flow

// This file wakes a source punctually. A timer of the kernel reaches the process through Go's network poller, as records on a socket do.

import (
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// everyMillisecond calls wake at origin and after each further millisecond, until the result is closed.
func everyMillisecond(origin time.Time, wake func()) (io.Closer, error) {
	fd, err := unix.TimerfdCreate(unix.CLOCK_REALTIME, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("create a timer: %w", err)
	}
	timer := os.NewFile(uintptr(fd), "timer")
	times := unix.ItimerSpec{Value: unix.NsecToTimespec(origin.UnixNano()), Interval: unix.NsecToTimespec(int64(time.Millisecond))}
	if err := unix.TimerfdSettime(fd, unix.TFD_TIMER_ABSTIME, &times, nil); err != nil {
		return nil, errors.Join(fmt.Errorf("set a timer: %w", err), timer.Close())
	}
	go func() {
		var expirations [8]byte
		for {
			if _, err := timer.Read(expirations[:]); err != nil {
				return
			}
			wake()
		}
	}()
	return timer, nil
}
