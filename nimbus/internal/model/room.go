// SPDX-License-Identifier: Apache-2.0

// The room that the supervisors have for keyed state.

package model

import (
	"math"
	"time"
)

// StateRoom is what a supervisor has last reported about the space for its tables. It is immutable.
type StateRoom struct {
	// Used is the size of the tables, and Free is how many more bytes fit.
	Used, Free uint64
	// Tight is set if the space is nearly full.
	Tight bool
	// Stalled names the topologies that have a state which the supervisor cannot recover for lack of room.
	Stalled []string
	// Until is when the report expires.
	Until time.Time
}

// SetStateRoom stores a supervisor's report.
func (m *Model) SetStateRoom(node string, room StateRoom) { m.stateRooms.Store(node, room) }

// DropStateRoom forgets a supervisor's report.
func (m *Model) DropStateRoom(node string) { m.stateRooms.Delete(node) }

// StateRoom returns a supervisor's report. One without a current report, such as that of an earlier release, has unlimited room.
func (m *Model) StateRoom(node string, now time.Time) StateRoom {
	value, _ := m.stateRooms.Load(node)
	if room, ok := value.(StateRoom); ok && now.Before(room.Until) {
		return room
	}
	return StateRoom{Free: math.MaxUint64}
}
