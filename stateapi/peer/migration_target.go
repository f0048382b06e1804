// SPDX-License-Identifier: Apache-2.0

// This file is the target's side of a migration, which moves a state away from a live primary, the source, without using its replicas.
// replica.Stage lists the stages.
//
//  1. The target checks in a freshly read record that the attempt is still at its start, and deletes its earlier data of the state if
//     the gate opens. Otherwise that data stays until the snapshot has arrived, and has shown itself to be at least as new.
//  2. It fetches a snapshot into memory with kindFollow. The source sends the commits that are made meanwhile between the images, so they
//     do not accumulate (shard.Store.Transfer).
//  3. It fetches and journals the new changes with kindTail, again and again, and meanwhile writes the snapshot to its disk. The source
//     slows its client down if the target falls behind (shard.Feed.Pace).
//     Once the snapshot is durable and the target has nearly caught up, it reports Following.
//  4. When the task is assigned to the target, the source yields: it refuses new changes, and marks its next answer as the last.
//  5. The target reports Complete, and Nimbus makes it the primary. It then opens the state as after a restart (open.go).
//
// The invariant is that the target reports Complete only when its disk has every change that the source has acknowledged, and the source
// can acknowledge no more. Until the switch the source remains the primary and keeps all its data, so a failure of the target loses
// nothing. A target that restarts after the stage Copying does not resume, but reports the attempt as failed.

package peer

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/shard"
)

const (
	// A migration target has caught up once an answer with the primary's new changes is small or quick. One of three conditions is enough:
	// the answer has at most shortTail changes (as many as one Storm checkpoint makes), it has at most shortTailBytes bytes, or it is
	// fetched and applied within shortTailTime.
	shortTail      = 2
	shortTailBytes = 1 << 20
	shortTailTime  = 200 * time.Millisecond
	// maxImageBytes bounds an image, which includes the long values of its segment.
	maxImageBytes = 1 << 30
)

// runMigration is the step of a task whose migration target is this machine. It makes each attempt only once, and afterwards repeats the
// report of its outcome. After a report of Complete, Nimbus may make this machine the primary at any moment, so the mirror must stay as it
// is until a record shows the outcome.
func (t *task) runMigration(ctx context.Context, c replica.Config) <-chan time.Time {
	if t.migration.Since != c.Heir.Since {
		t.migration = c.Heir
		t.migration.Stage = replica.Complete
		if err := t.follow(ctx, c); err != nil {
			t.migration.Stage, t.migration.Why = replica.Failed, fmt.Sprintf("%.300s", err)
			t.peers.log.Info("migration of a state to this supervisor failed", zap.Any("state", t.def.Name), zap.Error(err))
		}
	}
	if ctx.Err() != nil {
		return nil
	}
	return t.report(ctx, replica.Report{Heir: t.migration})
}

// follow mirrors the state from its primary until that primary stops accepting changes for the switch. It returns nil when this machine's
// disk has every change that the old primary will ever have.
func (t *task) follow(ctx context.Context, c replica.Config) error {
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	watching.Go(func() {
		t.await(ctx, func() bool { return t.config.Heir.Since != c.Heir.Since || !t.config.Heir.Active() })
		cancel()
	})
	w, err := t.prepareMigration(ctx, c.Heir)
	if err != nil {
		return err
	}
	p, began := t.peers, time.Now()
	l := t.ownLink(c.Owner)
	defer l.close()
	mirror, err := t.mirror(ctx, l, w)
	if err != nil {
		return fmt.Errorf("copy from the source: %w", err)
	}
	p.log.Info("state is mirrored for a move", zap.Any("state", t.def.Name), zap.Duration("took", time.Since(began)))
	saved := make(chan error, 1)
	watching.Go(func() { saved <- mirror.Save(ctx) })
	return t.followTails(ctx, l, mirror, saved, c.Heir.Since)
}

// ownLink returns a connection to a peer that only this task uses. It introduces itself under a name of its own, because the peer would
// otherwise take it for a reconnection of this machine, and close the machine's other connections.
func (t *task) ownLink(to replica.Peer) *link {
	p := t.peers
	return &link{
		key:     p.Key,
		tls:     p.TLS,
		addr:    func(ctx context.Context) (string, error) { return p.Control.Addr(ctx, to) },
		buffers: &p.buffers,
		hello:   head{Kind: kindHello, From: p.Self + replica.Peer("/"+t.def.Key()), To: to, Generation: time.Now().UnixNano()},
	}
}

// followTails fetches and applies the primary's new changes until that primary has stopped for the switch, and tells Nimbus once the mirror
// has nearly caught up. saved delivers the outcome of writing the snapshot to disk, before which the target must report no progress.
func (t *task) followTails(ctx context.Context, l *link, mirror *shard.Mirror, saved <-chan error, since uint64) error {
	p := t.peers
	for durable, reported := false, false; ; {
		asked := time.Now()
		a, err := takeTail(ctx, l, mirror)
		if err != nil {
			return fmt.Errorf("follow the source: %w", err)
		}
		short := len(a.changes) <= shortTail || a.bytes <= shortTailBytes || time.Since(asked) <= shortTailTime
		if !durable && (a.Yielded || len(saved) > 0) {
			if err := <-saved; err != nil {
				return fmt.Errorf("write the state to disk: %w", err)
			}
			durable = true
		}
		switch {
		case a.Yielded:
			return nil
		case durable && !reported && short:
			h := replica.MigrationTarget{Since: since, Stage: replica.Following}
			reported = p.Control.Report(ctx, replica.Report{Def: t.def, From: p.Self, Heir: h}) == nil
		}
	}
}

// prepareMigration checks that the migration is still at its start, and returns the record that shows it. It then deletes the earlier data
// of the state from this machine, if the gate opens. It reads the record again because the notification may be older than this process, and
// this machine may be the primary by now.
func (t *task) prepareMigration(ctx context.Context, h replica.MigrationTarget) (w replica.SetRecord, err error) {
	p := t.peers
	if err := p.storeReady(ctx); err != nil {
		return w, err
	}
	if w, err = p.readRecord(ctx, t.def.Name); err != nil {
		return w, err
	}
	if now := w.Config.Heir; now.Since != h.Since || now.Stage != replica.Copying {
		return w, errors.New("the target has restarted, or was notified of the migration too late")
	}
	t.mu.Lock()
	t.stepDown() // This machine may still have the state open as its former primary, if the state is migrating back.
	t.mu.Unlock()
	if !t.mayRelinquish(ctx, w) {
		return w, nil
	}
	return w, p.Store.Evict(ctx, t.def.Name)
}

// mirror fetches a snapshot of the state from its primary into memory, and returns the mirror to which later changes are applied. w is the
// record with which the migration began.
func (t *task) mirror(ctx context.Context, l *link, w replica.SetRecord) (*shard.Mirror, error) {
	store, err := t.peers.Store.BeginAdoption(t.def)
	if err != nil {
		return nil, err
	}
	defer store.Cancel()
	var image []byte
	request := head{Kind: kindFollow, Task: t.def, Migration: migrationHead{Since: w.Config.Heir.Since, Interleave: true}}
	a, err := askSource(ctx, l, request, func(f migrationHead, piece []byte) error {
		switch {
		case f.Batch:
			return store.Apply(piece)
		case f.Clear:
			return clearAll(store, t.def)
		case f.Shard < 0 || f.Shard >= int(t.def.Shards) || len(image) > maxImageBytes:
			return fmt.Errorf("the source sent an invalid image (shard %d, %d bytes so far): %w", f.Shard, len(image), stateapi.ErrCorrupt)
		}
		image = append(image, piece...)
		if !f.Whole {
			return nil
		}
		err := store.Install(f.Shard, image)
		image = image[:0]
		return err
	})
	if err != nil {
		return nil, err
	}
	if a.Base == nil || len(image) > 0 {
		return nil, fmt.Errorf("the source's snapshot is truncated: %w", stateapi.ErrCorrupt)
	}
	// The snapshot stands in for the confirmation of a source that has given none, as one of release 0.6.0 does.
	arrived := newestOf(stateAges(t.def, shard.Resumed{Mark: a.Base.Mark, Changes: a.changes}))
	if held, hasData := t.peers.heldState(t.def); hasData && !w.MayDelete(held, arrived) {
		return nil, errors.New("the target has newer data of the state than the source")
	}
	if a.Base.Prepared {
		a.Base.Pending = a.body
	}
	return store.Follow(ctx, *a.Base, a.changes)
}

func clearAll(store *shard.Adopting, def stateapi.Definition) error {
	for i := range int(def.Shards) {
		if err := store.Clear(i); err != nil {
			return err
		}
	}
	return nil
}

// takeTail fetches the primary's next changes during a migration, and applies them to the mirror.
func takeTail(ctx context.Context, l *link, mirror *shard.Mirror) (sourceAnswer, error) {
	a, err := askSource(ctx, l, head{Kind: kindTail}, nil)
	if err != nil {
		return a, err
	}
	return a, mirror.Apply(ctx, shard.Tail{Changes: a.changes, Mark: a.Mark, Unmarked: a.Unmarked})
}

// sourceAnswer is the primary's answer to one request of a migration target: the changes in it, and the head and body of its last frame.
type sourceAnswer struct {
	migrationHead
	body    []byte
	changes []shard.Change
	bytes   int // the memory that the changes take, which is bounded by shard.MaxFeedBytes
}

// askSource sends a migration target's request to the primary, and reads the whole answer. It passes the chunks of a snapshot, and the
// commits between them, to piece, which must not retain them. If piece is nil, the answer may contain only changes.
func askSource(ctx context.Context, l *link, request head, piece func(migrationHead, []byte) error) (a sourceAnswer, err error) {
	x, err := l.begin(ctx, request)
	if err != nil {
		return a, err
	}
	defer x.end()
	for {
		h, body, err := x.nextChunk(ctx)
		switch {
		case err != nil:
			return a, err
		case h.Last:
			a.migrationHead, a.body = h.Migration, body
			return a, nil
		case h.Migration.Change != nil && a.bytes <= shard.MaxFeedBytes:
			h.Migration.Change.Batch = body
			a.changes = append(a.changes, *h.Migration.Change)
			a.bytes += h.Migration.Change.Cost()
		case h.Migration.Change == nil && piece != nil:
			if err := piece(h.Migration, body); err != nil {
				return a, err
			}
			x.used(body)
		default:
			return a, fmt.Errorf("the source sent more data than was requested: %w", stateapi.ErrCorrupt)
		}
	}
}
