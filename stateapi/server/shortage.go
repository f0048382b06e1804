// SPDX-License-Identifier: Apache-2.0

// This file detects that a machine is short of memory or disk space for keyed state.

package server

import (
	"errors"
	"fmt"
	"time"

	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/stateapi"
)

const (
	// refusalKept is how long a refused request counts as a shortage. While one lasts, clients keep retrying.
	refusalKept = time.Minute
	// minFree is the free space of the memory directory, in bytes, below which it counts as full. On a small
	// file system the threshold is a sixteenth of its size.
	minFree = 16 << 20
)

// refusal records a request that failed with ErrNoRoom. It is immutable.
type refusal struct {
	at  time.Time
	err error
}

// noteRefusal remembers a request's error if it is ErrNoRoom.
func (s *Server) noteRefusal(err error) {
	if errors.Is(err, stateapi.ErrNoRoom) {
		s.refused.Store(&refusal{time.Now(), err})
	}
}

// Shortage describes why this machine has no room for keyed state, or returns "" if it has room. It takes no
// state's lock.
func (m *Machine) Shortage() string {
	var system unix.Statfs_t
	if unix.Statfs(m.cfg.Memory, &system) == nil {
		block := uint64(system.Bsize)
		if free, size := system.Bavail*block, system.Blocks*block; free < min(minFree, size/16) {
			return fmt.Sprintf("the file system of %s is full: %d of %d KiB are free", m.cfg.Memory, free>>10, size>>10)
		}
	}
	if r := m.server.refused.Load(); r != nil && time.Since(r.at) < refusalKept {
		return "a request was refused: " + r.err.Error()
	}
	return ""
}
