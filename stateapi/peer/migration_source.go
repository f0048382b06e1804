// SPDX-License-Identifier: Apache-2.0

// This file is the source's side of a migration. It sends the target a snapshot of the state, and then the new changes each time that the
// target asks. migration_target.go describes the protocol.

package peer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/shard"
)

// The requests of a migration target, which uses a connection of its own.
const (
	kindFollow = "follow" // asks for a snapshot of the state, with the commits made during its transfer
	kindTail   = "tail"   // asks for the changes since the last answer, and whether the primary has stopped
)

// tailWait is how long a primary delays its answer to a migration target that asks for new changes while there are none.
const tailWait = time.Second

// migrationHead holds the fields of a frame's head that only migrations use.
type migrationHead struct {
	Since uint64 `json:"since,omitempty"` // in kindFollow: the epoch in which Nimbus named the target; identifies the attempt
	// Interleave, in kindFollow, asks the source to send new commits between the images instead of after them. Release 0.1.0 neither sets
	// nor heeds it.
	Interleave bool `json:"interleave,omitempty"`

	Shard int  `json:"shard,omitempty"` // the body is a chunk of an image of this shard
	Whole bool `json:"whole,omitempty"` // the chunk in the body is the last chunk of its image

	Batch bool `json:"batch,omitempty"` // the body is a commit made during the transfer, to apply to the keys sent so far
	Clear bool `json:"clear,omitempty"` // the state was cleared, so the target drops all keys sent so far

	Change *shard.Change `json:"change,omitempty"` // a change for the target to journal; the body is its batch
	Base   *shard.Finish `json:"base,omitempty"`   // ends the snapshot with its transaction ids; the body is the prepared batch

	Mark     []byte `json:"mark,omitempty"`
	Unmarked int    `json:"unmarked,omitempty"`
	Yielded  bool   `json:"yielded,omitempty"` // the primary has stopped for the switch, so no change follows
}

// FeedFrom connects the ReplicaHost with the Peers of the same machine. The ReplicaHost then serves migrations of the states for which p is the
// primary, and stores p's replica-set records. It must be called before Serve.
func (k *ReplicaHost) FeedFrom(p *Peers) { k.local, p.host = p, k }

// migrationSource is the primary's side of the migration that one incoming connection serves.
type migrationSource struct {
	mu    sync.Mutex // held while a request is answered; guards the fields below
	task  *task
	since uint64
	feed  *shard.Feed // collects the state's changes for the target; nil until the snapshot is requested
}

// close stops collecting changes for the target. It must be called only after all requests have ended.
func (f *migrationSource) close() {
	if f.feed != nil {
		f.feed.Close()
	}
}

// serveMigration answers a request of a migration target. It returns an error only if the connection has failed.
func (v *serverConn) serveMigration(ctx context.Context, h head) error {
	f := &v.source
	f.mu.Lock()
	defer f.mu.Unlock()
	send := func(answer head, body []byte) error {
		answer.ID = h.ID
		return v.write(answer, body)
	}
	var err error
	switch {
	case h.Kind == kindFollow && f.feed == nil && v.host.local != nil:
		err = f.begin(ctx, v.host.local, h, send)
	case h.Kind == kindTail && f.feed != nil:
		err = f.tail(ctx, send)
	default:
		err = fmt.Errorf("request %q is out of turn", h.Kind)
	}
	if err != nil {
		return send(head{Error: err.Error(), Last: true}, nil)
	}
	return nil
}

var errNoMigration = errors.New("this supervisor is not the source of an active migration of the state")

// begin answers kindFollow with a snapshot of the state. It starts to collect changes before it exports the images, so that no change is
// missed.
func (f *migrationSource) begin(ctx context.Context, p *Peers, h head, send func(head, []byte) error) error {
	t := p.find(h.Task.Name)
	if t == nil || t.def != h.Task {
		return errNoMigration
	}
	f.task, f.since = t, h.Migration.Since
	waiting, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	// The target may have learned of the migration before this machine did, so the record that names it is awaited.
	t.await(waiting, func() bool { return t.config.Epoch >= f.since && t.primary != nil })
	if _, _, err := f.stage(); err != nil {
		return err
	}
	feed, base, unmarked, err := p.Store.Feed(t.def.Name, "target")
	if err != nil {
		return err
	}
	f.feed = feed
	image := func(shard int, image []byte) error { return f.sendImage(ctx, shard, image, send) }
	if h.Migration.Interleave {
		feed.Pace()
		base, unmarked, err = p.Store.Transfer(ctx, feed, base, shard.Receiver{
			Image: image,
			Batch: func(batch []byte) error { return send(head{Migration: migrationHead{Batch: true}}, batch) },
			Clear: func() error { return send(head{Migration: migrationHead{Clear: true}}, nil) },
		})
	} else {
		for i := 0; i < int(t.def.Shards) && err == nil; i++ {
			err = p.Store.ExportShard(ctx, t.def.Name, i, func(bytes []byte) error { return image(i, bytes) })
		}
	}
	if err != nil {
		return err
	}
	if err := feedChanges(unmarked, send); err != nil {
		return err
	}
	pending := base.Pending
	base.Pending = nil
	return send(head{Migration: migrationHead{Base: &base}, Last: true}, pending)
}

// sendImage sends an image in chunks. It keeps to the bandwidth limit for new replicas, unless so many changes are queued for the target
// that commits would have to wait.
func (f *migrationSource) sendImage(ctx context.Context, index int, image []byte, send func(head, []byte) error) error {
	left := len(image)
	out := chunkWriter{ctx: ctx, peers: f.task.peers, urgent: f.feed.Crowded, send: func(piece []byte) error {
		left -= len(piece)
		return send(head{Migration: migrationHead{Shard: index, Whole: left == 0}}, piece)
	}}
	for piece := range slices.Chunk(image, chunk) {
		if err := out.piece(piece); err != nil {
			return err
		}
	}
	return nil
}

func feedChanges(changes []shard.Change, send func(head, []byte) error) error {
	for _, c := range changes {
		batch := c.Batch
		c.Batch = nil
		if err := send(head{Migration: migrationHead{Change: &c}}, batch); err != nil {
			return err
		}
	}
	return nil
}

// stage reports whether this primary has stopped accepting changes so that the migration can finish, and returns a channel that is closed
// when the answer may have changed. It returns errNoMigration if the attempt is over.
func (f *migrationSource) stage() (yielded bool, changed <-chan struct{}, err error) {
	t := f.task
	t.mu.Lock()
	defer t.mu.Unlock()
	h := t.config.Heir
	if t.primary == nil || t.config.Owner != t.peers.Self || !h.Active() || h.Since != f.since {
		return false, nil, errNoMigration
	}
	return h.Stage == replica.Yielding, t.changed, nil
}

// tail sends a migration target the changes since its last request, as soon as there is a new change, this primary has stopped for the
// switch, or tailWait has passed.
func (f *migrationSource) tail(ctx context.Context, send func(head, []byte) error) error {
	yielded, changed, err := f.stage()
	if err == nil && !yielded {
		select {
		case <-f.feed.More():
		case <-changed:
		case <-time.After(tailWait):
		case <-ctx.Done():
		}
		yielded, _, err = f.stage()
	}
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	tail, err := f.feed.Take(ctx, yielded)
	if err == nil {
		err = feedChanges(tail.Changes, send)
	}
	if err != nil {
		return err
	}
	return send(head{Migration: migrationHead{Mark: tail.Mark, Unmarked: tail.Unmarked, Yielded: yielded}, Last: true}, nil)
}

// await returns when done reports true, the task is retired, or ctx ends. It calls done with mu held.
func (t *task) await(ctx context.Context, done func() bool) {
	for ctx.Err() == nil {
		t.mu.Lock()
		over, changed := t.retired || done(), t.changed
		t.mu.Unlock()
		if over {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}
