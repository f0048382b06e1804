// SPDX-License-Identifier: Apache-2.0

// This file codes an owner's shards anew: pieces go to all members, then their copies are anchored in them. Commits go on meanwhile.

package peer

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/internal/clock"
	"github.com/gust-stream/gust/stateapi/replica"
)

// roundsAtOnce is how many shards a machine codes at the same time.
const roundsAtOnce = 4

// round is a replica.Round under way.
type round struct {
	replica.Round
	task     *task
	owner    *replica.Owner
	links    []*link                   // by index
	installs map[replica.Peer]*install // of Gaps
}

// recode begins the rounds that are due. The caller holds mu.
func (t *task) recode() {
	for shard := range int(t.def.Shards) {
		if t.coding>>shard&1 == 1 || !t.owner.Due(shard) {
			continue
		}
		t.coding |= 1 << shard
		t.peers.spawn(func(ctx context.Context) {
			if err := t.code(ctx, shard); err != nil && ctx.Err() == nil {
				t.peers.log.Info("a shard was not coded", zap.Any("state", t.def.Name), zap.Int("shard", shard), zap.Error(err))
				_ = clock.Wait(ctx, retryPause)
			}
			t.mu.Lock()
			defer t.mu.Unlock()
			t.coding &^= 1 << shard
			if ctx.Err() == nil {
				t.pump()
				t.notify()
			}
		})
	}
}

// code waits for its turn and runs a round, if one is still due then.
func (t *task) code(ctx context.Context, shard int) error {
	select {
	case t.peers.rounds <- struct{}{}:
		defer func() { <-t.peers.rounds }()
	case <-ctx.Done():
		return ctx.Err()
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	r := t.beginRound(shard, cancel)
	if r == nil {
		return nil
	}
	defer r.end()
	if err := r.stage(ctx); err != nil {
		return err
	}
	if err := t.release(ctx, r.owner, shard, func() bool { return r.owner.Staged(r.Round) }); err != nil {
		return err
	}
	faults := make([]error, len(r.Peers))
	var all sync.WaitGroup
	for i := range r.Peers {
		all.Go(func() { faults[i] = r.failed(i, r.anchor(ctx, i)) })
	}
	all.Wait()
	return errors.Join(faults...)
}

func (t *task) beginRound(shard int, cancel context.CancelFunc) *round {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.owner == nil || !t.owner.Due(shard) {
		return nil
	}
	r := &round{Round: t.owner.BeginRound(shard, rand.Uint64()|1, t.stored(shard)), task: t, owner: t.owner, installs: map[replica.Peer]*install{}}
	for _, p := range r.Gaps {
		r.installs[p] = t.newInstall(target{p, shard}, cancel)
	}
	for _, p := range r.Peers {
		_, bulk := t.peers.remote(p).links()
		r.links = append(r.links, bulk)
	}
	return r
}

func (r *round) end() {
	t := r.task
	t.mu.Lock()
	defer t.mu.Unlock()
	for p, in := range r.installs {
		t.endInstall(target{p, r.Shard}, in)
	}
	r.owner.EndRound(r.Round)
}

// failed has the peer of a piece asked what it has after an error, which it returns.
func (r *round) failed(i int, err error) error {
	if err == nil {
		return nil
	}
	if breaks(err) {
		r.task.peers.remote(r.Peers[i]).reset(r.links[i])
	}
	r.task.mu.Lock()
	defer r.task.mu.Unlock()
	r.owner.Lost(r.Peers[i])
	r.task.pump()
	return fmt.Errorf("peer %s: %w", r.Peers[i], err)
}

// stage returns when each peer has its piece on its disk.
func (r *round) stage(ctx context.Context) error {
	var streams []*exchange
	whole := false
	defer func() {
		for _, x := range streams {
			if !whole { // a last frame that names no shard has the keeper drop what came; so does a broken connection
				_ = x.more(head{Kind: kindStage, Last: true})
			}
			x.end()
		}
	}()
	for i, l := range r.links {
		x, err := l.begin(ctx, head{Kind: kindStage})
		if err != nil {
			return r.failed(i, err)
		}
		streams = append(streams, x)
	}
	if err := r.export(ctx, streams); err != nil {
		return err
	}
	whole = true
	ctx, cancel := context.WithTimeout(ctx, pieceTimeout)
	defer cancel()
	var group errgroup.Group
	for i, x := range streams {
		group.Go(func() error {
			err := x.more(head{Kind: kindStage, Task: r.task.def, Last: true, Items: []item{{Shard: r.Shard, Epoch: r.Epoch, Piece: r.Piece(i)}}})
			if err == nil {
				_, _, err = x.next(ctx)
			}
			return r.failed(i, err)
		})
	}
	return group.Wait()
}

// export codes the shard as the store has it, and sends the blocks.
func (r *round) export(ctx context.Context, streams []*exchange) error {
	t := r.task
	w, err := newStriper(r.Stripe, func(i int, block []byte) error {
		t.mu.Lock()
		outdated := t.owner != r.owner || r.owner.Outdated(r.Round)
		t.mu.Unlock()
		if outdated {
			return errNotMember
		}
		if err := t.peers.pace(ctx, len(block)); err != nil {
			return err
		}
		return r.failed(i, streams[i].more(head{Kind: kindStage}, block))
	})
	if err == nil {
		err = t.peers.Store.ExportShard(ctx, t.def.Name, r.Shard, w.image)
	}
	if err == nil {
		err = w.flush()
	}
	r.Stripe = w.stripe
	return err
}

// anchor has one peer's copy go on from the stripe.
func (r *round) anchor(ctx context.Context, i int) error {
	t, at := r.task, target{r.Peers[i], r.Shard}
	h := head{Kind: kindAnchor, Task: t.def, Items: []item{{Shard: r.Shard, Position: r.At, Stripe: r.Stripe}}}
	var pending []byte
	in := r.installs[at.peer]
	if in != nil {
		h.Kind, h.Items[0].Size, pending = kindReplace, len(in.pending), in.pending
	}
	if _, err := t.insist(ctx, r.owner, at, r.links[i], h, pending); err != nil {
		return err
	}
	if in != nil {
		in.stripe = r.Stripe.Kept()
		return t.catchUp(ctx, r.owner, r.links[i], at, in)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	r.owner.Holds(at.peer, r.Shard, r.Stripe.Kept())
	return nil
}

// Audit asks the keepers of all states what they have. It finds copies and pieces that were lost from shards which never change.
func (p *Peers) Audit() {
	for _, t := range p.all() {
		t.mu.Lock()
		if t.owner != nil {
			t.owner.Lost("")
			t.pump()
		}
		t.mu.Unlock()
	}
}
