// SPDX-License-Identifier: Apache-2.0

// This file defines the store's configuration and the values that its methods return.

package shard

import (
	"time"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/table"
)

// Defaults of a Config.
const (
	DefaultCapacity      = 1 << 40
	DefaultSnapshotBytes = 32 << 20
)

// Config configures a Store.
type Config struct {
	Dir      string // directory of the journal and the snapshots
	ArenaDir string // directory of the arena, usually on a tmpfs
	Capacity uint64 // address space of an arena, a multiple of 1 GiB; 0 means DefaultCapacity
	NewArena bool   // build a new arena even if the old one could be adopted

	MemoryMax uint64 // bytes that the arena may use; 0 means no limit
	Table     table.Options

	SnapshotBytes int64         // least journal growth between two snapshots; 0 means DefaultSnapshotBytes
	Retain        time.Duration // a namespace that is unused for this long is removed; 0 means never
	// Connected, if set, returns the sessions that clients hold. Their namespaces count as used, because the
	// store does not see the reads that clients make in shared memory.
	Connected func() map[uint64]struct{}
}

// Opened is the result of opening a namespace.
type Opened struct {
	Session     uint64
	ArenaPath   string
	ArenaID     uint64
	Descriptor  uint64 // offset in the arena
	NamespaceID uint64
	Commit      uint64 // number of the newest commit, which the table may not have yet
	Prepared    bool   // Batch is prepared under TxID and not committed
	TxID        int64
	Batch       []byte // must not be modified
	// Loading is not nil if the state is still being loaded, and is closed when that has ended. There is then no ArenaPath, and the
	// client reads through the store until it has resumed its session.
	Loading <-chan struct{}
}

// Info describes a namespace.
type Info struct {
	stateapi.Definition
	NamespaceID uint64
	Session     uint64
	Commit      uint64
	Applied     uint64
	Prepared    bool
	TxID        int64 // of what is prepared
	Entries     uint64
	Bytes       uint64 // size in the arena
	Expired     uint64 // entries that this process has deleted because their time to live had passed
	Opened      time.Time
	Loading     bool  // the table is still being filled, so Entries and Bytes are too low
	Damage      error // if set, the namespace refuses requests until it is repaired or memory is free
}

// Entry is one key with its value.
type Entry struct{ Key, Value []byte }
