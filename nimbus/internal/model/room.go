// SPDX-License-Identifier: Apache-2.0

// The room that the supervisors have for keyed state.

package model

import (
	"maps"
	"math"
	"slices"
	"time"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/thrift/storm"
)

// StateRoom is what a supervisor has last reported about the space for its tables. It is immutable.
type StateRoom struct {
	// Used is the size of the tables, and Free is how many more bytes fit.
	Used, Free uint64
	// Tight is set if the space is nearly full.
	Tight bool
	// DiskFull is set if one of the supervisor's disks is too full for a worker to start.
	DiskFull bool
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

// WithMargin returns the room that a state of some size needs. A table is built beside its old segments, and the size may be out of date.
func WithMargin(bytes uint64) uint64 { return bytes + bytes/8 }

// StateBudget counts the memory that a series of planned migrations takes on their targets.
type StateBudget struct {
	// Sizes has the states that may migrate, and Free the room that each possible target has left.
	Sizes map[stateapi.Name]uint64
	Free  map[string]uint64
}

// Clone returns a budget whose room can be taken without changing b.
func (b StateBudget) Clone() StateBudget {
	return StateBudget{Sizes: b.Sizes, Free: maps.Clone(b.Free)}
}

// Take deducts the states of some executors from the room of a supervisor. It returns false, and changes nothing, if they do not fit.
func (b StateBudget) Take(t *Topology, executors []storm.ExecutorID, node string) bool {
	var bytes uint64
	for name, size := range b.Sizes {
		if id, ok := t.ExecutorOfState(name); ok && name.Topology == t.Name() && slices.Contains(executors, id) {
			bytes += size
		}
	}
	if b.Free[node] < WithMargin(bytes) {
		return false
	}
	b.Free[node] -= bytes
	return true
}
