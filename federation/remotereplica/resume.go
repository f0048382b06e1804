// SPDX-License-Identifier: Apache-2.0

// This file continues a transfer after its stream has broken, from what the receiver has.
//
// The sender keeps its feed of changes and those of the unanswered round, and the receiver keeps its namespace. The next stream
// names the transfer, and the receiver answers how far it has come: with the cursor before which it has all keys, or with the
// number of changes that it has applied. Keys that are read again may be newer than the base, which is true of any key (send.go).
//
// Both ends keep this only in memory, for resumeWindow. If either has lost it, the state is sent from the start. The hello of a
// resumption has no shards, so that a gateway of an earlier release refuses it without a trace.

package remotereplica

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/shard"
)

// resumeWindow is how long after a break a transfer can be continued.
const resumeWindow = 10 * time.Minute

// errCannotResume answers a sender whose transfer the store no longer has. Older releases compare its text.
var errCannotResume = errcode.New(errcode.CannotResume, "the transfer cannot be resumed")

// reached is how far the receiver of a transfer has come.
type reached struct {
	// Cursor is the one before which it has all keys, until HasBase is set. Changes counts those that it has applied since.
	Cursor  uint64 `json:"cursor,omitempty"`
	HasBase bool   `json:"has_base,omitempty"`
	Changes uint64 `json:"changes,omitempty"`
}

// transfer is the sender's part. Only the sender's goroutine uses it.
type transfer struct {
	id string
	// feed is nil until the keys begin to be sent. base is what the feed continues.
	feed *shard.Feed
	base shard.Finish
	// answered counts the changes that the receiver has confirmed. unanswered has those that follow and have left the feed.
	answered   uint64
	unanswered []shard.Change
	// keysTime is how long the keys have taken, until a round marked InSync is answered.
	keysTime time.Duration
	// broke is when the last stream ended that the receiver had accepted. held is what the transfer counts in senderSource.backlog.
	broke time.Time
	held  int64
	// dead is set once the transfer cannot be continued.
	dead bool
}

func newTransfer() *transfer { return &transfer{id: rand.Text()} }

// forTransfer returns the hello for the next stream of a transfer.
func (h Hello) forTransfer(t *transfer) Hello {
	h.Transfer = t.id
	if t.feed != nil {
		h.Resume = true
		h.Shards = 0
	}
	return h
}

func costOf(changes []shard.Change) (bytes int) {
	for _, c := range changes {
		bytes += c.Cost()
	}
	return bytes
}

// take returns the changes of the next round.
func (t *transfer) take(ctx context.Context) ([]shard.Change, error) {
	tail, err := t.feed.Take(ctx, false)
	t.unanswered = append(t.unanswered, tail.Changes...)
	if err == nil && costOf(t.unanswered) > shard.MaxFeedBytes {
		err = fmt.Errorf("more than %d MB of changes have waited for the link", shard.MaxFeedBytes>>20)
	}
	t.dead = err != nil
	return t.unanswered, err
}

// confirm notes that the receiver has applied the last round.
func (t *transfer) confirm() {
	t.answered += uint64(len(t.unanswered))
	t.unanswered = nil
	t.base = shard.Finish{} // The receiver has it, and its prepared batch may be large.
}

// resume reads how far the receiver has come.
func (t *transfer) resume(l frameConn) (reached, error) {
	h, _, err := l.receive(frameTimeout)
	if err != nil {
		return reached{}, err
	}
	if h.Reached.Changes != t.answered {
		t.confirm()
	}
	if h.Reached.Changes != t.answered {
		t.dead = true
		return reached{}, fmt.Errorf("the receiver has applied %d changes of %d", h.Reached.Changes, t.answered)
	}
	return h.Reached, nil
}

// refusesToResume reports whether a gateway has answered that a transfer must start again.
func refusesToResume(err error) bool {
	code := errcode.Of(err)
	return code == errcode.CannotResume || code == errcode.TooOld
}

// keep reports whether a transfer whose stream has ended is worth continuing. The broken transfers of one machine together hold
// at most as many changes as one feed may.
func (s *sender) keep(t *transfer) bool {
	if t.feed == nil || t.dead || time.Since(t.broke) > resumeWindow {
		return false
	}
	return s.hold(t, t.feed.Queued()+costOf(t.unanswered)) <= shard.MaxFeedBytes
}

// hold sets what a transfer counts in the backlog, and returns the total.
func (s *sender) hold(t *transfer, bytes int) int64 {
	change := int64(bytes) - t.held
	t.held = int64(bytes)
	return s.backlog.Add(change)
}

func (s *sender) giveUp(t *transfer) {
	s.hold(t, 0)
	if t.feed != nil {
		t.feed.Close()
	}
}

// intake is the receiver's part. It belongs to the stream that writes it, and between two streams to its entry.
type intake struct {
	id       string
	def      stateapi.Definition
	adopting *shard.Adopting
	// mirror is nil until the base has arrived. saved is set once the keys are on the disk.
	mirror  *shard.Mirror
	saved   bool
	reached reached
	// complete is set once the namespace has become the entry's replica.
	complete bool
	// spoiled is set after any error other than the end of a stream. parked is when the last stream ended.
	spoiled bool
	parked  time.Time
}

// spoil returns err, and marks the intake as unusable unless that is nil or only says that ctx has ended.
func (in *intake) spoil(ctx context.Context, err error) error {
	if err != nil && (ctx.Err() == nil || !errors.Is(err, ctx.Err())) {
		in.spoiled = true
	}
	return err
}

// takeParked returns the intake that a hello resumes, or nil if it begins a new transfer. No other stream may write the entry.
func (d *Store) takeParked(ctx context.Context, e *entry, hello Hello) (*intake, error) {
	d.mu.Lock()
	in := e.parked
	e.parked = nil
	resumable := in != nil && in.id == hello.Transfer && (!in.complete || e.Whole.Name == in.def.Name)
	d.mu.Unlock()
	if hello.Resume && resumable {
		return in, nil
	}
	if err := d.discard(ctx, in); err != nil || !hello.Resume {
		return nil, err
	}
	return nil, errCannotResume
}

// park keeps an intake for the next stream, or discards it if it cannot be resumed. in may be nil.
func (d *Store) park(ctx context.Context, e *entry, in *intake) error {
	if in == nil || in.id == "" || in.spoiled {
		return d.discard(ctx, in)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	in.parked = time.Now()
	e.parked = in
	return nil
}

// discard deletes the namespace of an intake, unless that has become a replica. in may be nil.
func (d *Store) discard(ctx context.Context, in *intake) error {
	if in == nil || in.complete {
		return nil
	}
	in.adopting.Cancel()
	return d.store.Evict(context.WithoutCancel(ctx), in.def.Name)
}
