// SPDX-License-Identifier: Apache-2.0

// This file is the heir's end of a planned move: it mirrors the state of an owner that goes on working, until that one yields.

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
	// An heir has caught up when a tail has no more changes than one checkpoint makes, or no more bytes than take some milliseconds.
	shortTail      = 2
	shortTailBytes = 1 << 20
	// mostImage bounds an image, which has a segment's long values with it.
	mostImage = 1 << 30
)

// inherit is step for an heir. Each attempt is made once: after Complete was reported Nimbus may name this machine the owner at any moment, so the
// mirror must stay as it is until a word says what has become of the attempt.
func (t *task) inherit(ctx context.Context, c replica.Config) <-chan time.Time {
	if t.inherited.Since != c.Heir.Since {
		t.inherited = c.Heir
		t.inherited.Stage = replica.Complete
		if err := t.follow(ctx, c); err != nil {
			t.inherited.Stage, t.inherited.Why = replica.Failed, fmt.Sprintf("%.300s", err)
			t.peers.log.Info("a state is not taken over", zap.Any("state", t.def.Name), zap.Error(err))
		}
	}
	if ctx.Err() != nil {
		return nil
	}
	return t.tell(ctx, replica.Report{Heir: t.inherited})
}

// follow returns nil when this machine's disk has all that the owner will ever have.
func (t *task) follow(ctx context.Context, c replica.Config) error {
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	watching.Go(func() {
		t.await(ctx, func() bool { return t.config.Heir.Since != c.Heir.Since || !t.config.Heir.Active() })
		cancel()
	})
	if err := t.mayFollow(ctx, c.Heir); err != nil {
		return err
	}
	p, began := t.peers, time.Now()
	l := &link{ // under a name of its own, or it would end this machine's other connections there
		key: p.Key, addr: func(ctx context.Context) (string, error) { return p.Control.Addr(ctx, c.Owner) }, spare: make(chan []byte, 4),
		hello: head{Kind: kindHello, From: p.Self + replica.Peer("/"+t.def.Key()), Generation: began.UnixNano()},
	}
	defer l.close()
	mirror, err := t.mirror(ctx, l, c.Heir.Since)
	if err != nil {
		return fmt.Errorf("copy from the source: %w", err)
	}
	p.log.Info("state is mirrored for a move", zap.Any("state", t.def.Name), zap.Duration("took", time.Since(began)))
	for told := false; ; {
		a, err := takeTail(ctx, l, mirror)
		switch {
		case err != nil:
			return fmt.Errorf("follow the source: %w", err)
		case a.Yielded:
			return nil
		case !told && (len(a.changes) <= shortTail || a.bytes <= shortTailBytes):
			h := replica.Heir{Since: c.Heir.Since, Stage: replica.Following}
			told = p.Control.Report(ctx, replica.Report{Def: t.def, From: p.Self, Heir: h}) == nil
		}
	}
}

// mayFollow makes sure that what the store has under the state's name may be replaced: a letter may be older than this process, which may be the
// owner by now.
func (t *task) mayFollow(ctx context.Context, h replica.Heir) error {
	select {
	case <-t.peers.Store.Ready():
	case <-ctx.Done():
		return ctx.Err()
	}
	w, err := t.peers.Control.Word(ctx, t.def.Name)
	if err != nil {
		return err
	}
	if now := w.Config.Heir; now.Since != h.Since || now.Stage != replica.Copying {
		return errors.New("the target has started anew, or heard of the move too late")
	}
	t.mu.Lock()
	t.giveUp() // of a state that comes back before it was given up here
	t.mu.Unlock()
	return t.peers.Store.Evict(ctx, t.def.Name)
}

// mirror brings the state into memory and onto the disk.
func (t *task) mirror(ctx context.Context, l *link, since uint64) (*shard.Mirror, error) {
	store, err := t.peers.Store.BeginAdoption(t.def)
	if err != nil {
		return nil, err
	}
	defer store.Cancel()
	var image []byte
	a, err := askOwner(ctx, l, head{Kind: kindFollow, Task: t.def, Fed: fed{Since: since}}, func(f fed, piece []byte) error {
		if f.Shard < 0 || f.Shard >= int(t.def.Shards) || len(image) > mostImage {
			return fmt.Errorf("an image of shard %d with %d bytes and more: %w", f.Shard, len(image), stateapi.ErrCorrupt)
		}
		if image = append(image, piece...); !f.Whole {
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
		return nil, fmt.Errorf("the state ends too early: %w", stateapi.ErrCorrupt)
	}
	if a.Base.Prepared {
		a.Base.Pending = a.body
	}
	return store.Mirror(ctx, *a.Base, a.changes)
}

// takeTail brings the owner's next changes into the mirror.
func takeTail(ctx context.Context, l *link, mirror *shard.Mirror) (ownersAnswer, error) {
	a, err := askOwner(ctx, l, head{Kind: kindTail}, nil)
	if err != nil {
		return a, err
	}
	return a, mirror.Apply(ctx, shard.Tail{Changes: a.changes, Mark: a.Mark, Unmarked: a.Unmarked})
}

// ownersAnswer is the changes of an answer, with its last frame.
type ownersAnswer struct {
	fed
	body    []byte
	changes []shard.Change
	bytes   int // of changes
}

// askOwner sends an heir's request and reads all of the answer. piece takes the pieces of images and keeps none; nil: there must be none.
func askOwner(ctx context.Context, l *link, request head, piece func(fed, []byte) error) (a ownersAnswer, err error) {
	x, err := l.begin(ctx, request)
	if err != nil {
		return a, err
	}
	defer x.end()
	for {
		waiting, cancel := context.WithTimeout(ctx, pieceTimeout)
		h, body, err := x.next(waiting)
		cancel()
		switch {
		case err != nil:
			return a, err
		case h.Last:
			a.fed, a.body = h.Fed, body
			return a, nil
		case h.Fed.Change != nil && a.bytes <= shard.MostFed:
			h.Fed.Change.Batch = body
			a.changes = append(a.changes, *h.Fed.Change)
			a.bytes += h.Fed.Change.Cost()
		case h.Fed.Change == nil && piece != nil:
			if err := piece(h.Fed, body); err != nil {
				return a, err
			}
			x.used(body)
		default:
			return a, fmt.Errorf("an answer has more than was asked for: %w", stateapi.ErrCorrupt)
		}
	}
}
