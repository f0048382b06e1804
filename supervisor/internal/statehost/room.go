// SPDX-License-Identifier: Apache-2.0

// This file says how much room this machine has for keyed state.

package statehost

import (
	"slices"

	"github.com/gust-stream/gust/internal/sys/room"
	"github.com/gust-stream/gust/thrift/monitor"
)

// roomFrom is the free space from which a disk that was full takes replicas again. A small disk has a lower threshold. A host that
// reports a full disk before it refuses a change is relieved of its replicas without delaying any commit.
const roomFrom = 256 << 20

// diskIsFull decides whether a disk takes no new replicas. wasFull is the previous decision.
func diskIsFull(disk room.Space, wasFull bool) bool {
	if wasFull {
		return disk.Free < min(roomFrom, disk.Size/4)
	}
	return disk.IsFull()
}

// Shortage says why this machine has no room for keyed state, or returns "". It also answers while the state server cannot start.
func (h *Host) Shortage() string {
	h.mu.Lock()
	m := h.latest
	h.mu.Unlock()
	if m == nil {
		return ""
	}
	why := m.Shortage()
	if stalled := h.stalledTopologies(); why == "" && len(stalled) > 0 {
		return "a state of topology " + stalled[0] + " is too large to be recovered there"
	}
	return why
}

// Room describes the space for the tables of keyed state. It is empty until a state server has been started.
func (h *Host) Room() monitor.Room {
	h.mu.Lock()
	m := h.latest
	h.mu.Unlock()
	if m == nil {
		return monitor.Room{}
	}
	report := monitor.Room{StateBytes: m.Store().TableBytes(), Stalled: h.stalledTopologies()}
	space, _ := room.Of(m.Memory()) // A directory that does not exist yet has no bound.
	tables := monitor.Volume{Dir: m.Memory(), Tables: true}
	if space.Cgroup {
		tables.Bound = monitor.BoundByCgroup
	}
	limit := h.cfg.Server.MemoryMax
	if allowed := (room.Space{Size: limit, Free: limit - min(limit, report.StateBytes)}); space.Tighter(allowed) != space {
		space = allowed
		tables.Bound = monitor.BoundBySetting
	}
	if space.Size == 0 {
		return report
	}
	report.StateFree = &space.Free
	if tables.Bound != monitor.BoundByCgroup || report.StateBytes > 0 { // Workers without state may well use most of a group's memory.
		tables.Size = space.Size
		tables.Free = space.Free
		report.Volumes = append(report.Volumes, tables)
	}
	return report
}

// stalledTopologies returns the names of some topologies that have a state whose recovery lacks room.
func (h *Host) stalledTopologies() []string {
	peers := h.peers.Load()
	if peers == nil {
		return nil
	}
	var names []string
	for _, state := range peers.StalledRecoveries() {
		names = append(names, state.Topology)
	}
	slices.Sort(names)
	names = slices.Compact(names)
	return names[:min(len(names), monitor.MaxStalled)]
}
