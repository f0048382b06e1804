// SPDX-License-Identifier: Apache-2.0

// This file decides when an acknowledgement may be given, and which standbys a ledger may name.

package mirror

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/gust-stream/gust/internal/sys/clock"
)

// termPoll is the pause between two checks of a term that may have ended.
const termPoll = 100 * time.Millisecond

// ErrClosed is the error of Await for an item that was closed before the standbys had its changes.
var ErrClosed = errors.New("the data was closed before the standby gateway had it")

// Source reads an item for its mirrors.
type Source interface {
	// Open begins a stream to the Store of the standby with the given disk. conn is closed when ctx ends.
	Open(ctx context.Context, conn net.Conn, disk string) (Feed, error)
}

// Feed sends an item's changes to one standby.
type Feed interface {
	// Round returns when everything that was durable on this gateway at the call is durable on the standby.
	Round(ctx context.Context) error
	Close()
}

// Holders names the standbys that are in sync with an item. Ledgers store it.
type Holders struct {
	ID    string   `json:"id"`
	Disks []string `json:"disks"`
}

// Has reports whether the mirror with the given id on a disk is in sync. h may be nil.
func (h *Holders) Has(id, disk string) bool {
	return h != nil && id != "" && h.ID == id && slices.Contains(h.Disks, disk)
}

// Item is one piece of data that is mirrored. All methods of a nil Item do nothing.
type Item struct {
	set    *Set
	ref    Ref
	source Source
	record func(context.Context) error
	closed chan struct{}
	// afterClose, if it is set, returns when the source is no longer read.
	afterClose func()

	// Set.mu guards the fields below.
	followers []*follower
	requested uint64        // the number of calls of Await so far
	changed   chan struct{} // closed and replaced to wake those calls
	// holders has the sorted disks of the standbys that have everything that was acknowledged. One that has fallen behind stays among
	// them until the next acknowledgement. The slice is never changed in place.
	holders []string
	// recorded has the disks that the ledger names, unless uncertain is set.
	recorded  []string
	uncertain bool
}

// Add begins to mirror an item. If it has a ledger, record must write that with the result of Claim, and then call Recorded. The
// ledger must not name a holder of the item yet. s may be nil.
func (s *Set) Add(ref Ref, source Source, record func(context.Context) error) *Item {
	if s == nil {
		return nil
	}
	it := &Item{set: s, ref: ref, source: source, record: record, closed: make(chan struct{}), changed: make(chan struct{})}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.items[it] = true
	for _, one := range s.sessions {
		it.follow(one, true)
	}
	return it
}

// follow adds a follower for a session. The caller holds Set.mu.
func (it *Item) follow(to *session, awaited bool) {
	f := &follower{item: it, session: to, wake: make(chan struct{}, 1), awaited: awaited}
	it.followers = append(it.followers, f)
	to.unstarted = append(to.unstarted, f)
	notify(to.added)
}

// announce wakes the calls of Await. The caller holds Set.mu.
func (it *Item) announce() {
	close(it.changed)
	it.changed = make(chan struct{})
}

// Close stops mirroring the item. The mirrors stay on the standbys. It may be called more than once.
func (it *Item) Close() {
	if it == nil {
		return
	}
	it.set.mu.Lock()
	if it.set.items[it] {
		delete(it.set.items, it)
		close(it.closed)
		it.announce()
	}
	it.set.mu.Unlock()
	if it.afterClose != nil {
		it.afterClose()
	}
}

// Wake sends the item's changes to the standbys without waiting for them.
func (it *Item) Wake() {
	if it != nil {
		it.request()
	}
}

// request asks each follower for another round, and returns the number of the request.
func (it *Item) request() uint64 {
	it.set.mu.Lock()
	defer it.set.mu.Unlock()
	it.requested++
	for _, f := range it.followers {
		notify(f.wake)
	}
	return it.requested
}

// Await returns nil when the changes that are durable on this gateway may be acknowledged. The caller must hold no lock that the
// item's record function takes.
func (it *Item) Await(ctx context.Context) error {
	if it == nil {
		return nil
	}
	mine := it.request()
	overdue := time.NewTicker(it.set.cfg.Timeout)
	defer overdue.Stop()
	lacks := func(f *follower) bool { return f.awaited && f.satisfied < mine }
	for {
		it.set.mu.Lock()
		open := it.set.items[it]
		waiting := slices.ContainsFunc(it.followers, lacks)
		if !waiting {
			it.holders = it.inSync()
		}
		unrecorded := it.unrecorded()
		overclaimed := it.overclaimed()
		changed := it.changed
		it.set.mu.Unlock()
		var err error
		switch {
		case !open:
			return ErrClosed
		case waiting:
			select {
			case <-changed:
			case <-overdue.C:
				it.leaveBehind(lacks)
			case <-ctx.Done():
				err = ctx.Err()
			}
		case !it.set.cfg.Lasts(): // The standby may have left in order to take over.
			err = clock.Wait(ctx, termPoll)
		case unrecorded:
			err = it.record(ctx)
		case overclaimed:
			err = it.set.retract(ctx, it)
		default:
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// leaveBehind stops waiting for the followers that are late.
func (it *Item) leaveBehind(late func(*follower) bool) {
	it.set.mu.Lock()
	defer it.set.mu.Unlock()
	for _, f := range it.followers {
		if late(f) {
			f.fallBehind(fmt.Errorf("no answer within %v", it.set.cfg.Timeout))
		}
	}
}

// inSync returns the sorted disks of the standbys that are in sync. The caller holds Set.mu.
func (it *Item) inSync() (disks []string) {
	for _, f := range it.followers {
		if f.inSync {
			disks = append(disks, f.session.standby.Disk)
		}
	}
	slices.Sort(disks)
	return disks
}

// unrecorded reports whether the ledger may name other standbys than the holders. The caller holds Set.mu.
func (it *Item) unrecorded() bool {
	return it.record != nil && (it.uncertain || !slices.Equal(it.recorded, it.holders))
}

// Claim returns the holders for the next write of the ledger, or nil if there are none. The caller must serialize each Claim, write
// and Recorded with the others.
func (it *Item) Claim() *Holders {
	if it == nil {
		return nil
	}
	it.set.mu.Lock()
	defer it.set.mu.Unlock()
	it.uncertain = it.unrecorded() // A write that fails may still be applied.
	if it.holders == nil {
		return nil
	}
	return &Holders{ID: it.ref.ID, Disks: it.holders}
}

// Recorded notes that the ledger has the result of the last Claim.
func (it *Item) Recorded(h *Holders) {
	if it == nil {
		return
	}
	it.set.mu.Lock()
	defer it.set.mu.Unlock()
	it.uncertain = false
	it.recorded = nil
	if h != nil {
		it.recorded = h.Disks
	}
}
