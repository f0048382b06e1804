// SPDX-License-Identifier: Apache-2.0

// This file runs the rounds in which a primary erasure-codes a shard, while commits continue. A round stages a piece on every replica host,
// waits until the snapshot may be used (task.release), and then anchors each replica in the new stripe. stateapi/replica/round.go explains
// why this order is safe against a crash at any point.

package peer

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/stateapi/replica"
)

// roundsAtOnce is how many shards a machine codes at the same time.
const roundsAtOnce = 4

// round is one attempt to erasure-code a shard into a new stripe, with the connections over which its pieces are sent.
type round struct {
	replica.Round
	task     *task
	primary  *replica.Primary
	links    []*link                   // the connection to each host, by the index of its piece
	installs map[replica.Peer]*install // the transfers to the hosts that lack usable data, and so get a new replica
}

// recode starts a round of erasure coding for each shard that needs a round. The caller holds mu.
func (t *task) recode() {
	for shard := range int(t.def.Shards) {
		if t.coding>>shard&1 == 1 || !t.primary.Due(shard) {
			continue
		}
		t.coding |= 1 << shard
		t.peers.spawn(func(ctx context.Context) {
			if err := t.code(ctx, shard); err != nil && ctx.Err() == nil {
				t.peers.log.Info("erasure coding of a shard failed; trying again",
					zap.Any("state", t.def.Name), zap.Int("shard", shard), zap.Error(err))
				_ = clock.Wait(ctx, retryPause)
			}
			t.mu.Lock()
			defer t.mu.Unlock()
			t.coding &^= 1 << shard
			if ctx.Err() == nil {
				t.sendDue()
				t.notify()
			}
		})
	}
}

// code waits until fewer than roundsAtOnce rounds run on this machine, and then erasure-codes a shard if it still needs a round.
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
	if err := t.release(ctx, r.primary, shard, func() bool { return r.primary.Staged(r.Round) }); err != nil {
		return err
	}
	errs := make([]error, len(r.Peers))
	var all sync.WaitGroup
	for i := range r.Peers {
		all.Go(func() { errs[i] = r.failed(i, r.anchor(ctx, i)) })
	}
	all.Wait()
	return errors.Join(errs...)
}

func (t *task) beginRound(shard int, cancel context.CancelFunc) *round {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.primary == nil || !t.primary.Due(shard) {
		return nil
	}
	begun := t.primary.BeginRound(shard, rand.Uint64()|1, t.stored(shard))
	r := &round{Round: begun, task: t, primary: t.primary, installs: map[replica.Peer]*install{}}
	for _, p := range r.Gaps {
		r.installs[p] = t.newInstall(replicaID{p, shard}, cancel)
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
		t.endInstall(replicaID{p, r.Shard}, in)
	}
	r.primary.EndRound(r.Round)
}

// failed handles the result of a request to the host of piece i. After an error it schedules a sync, to learn what the host has, and
// returns the error with the host's name.
func (r *round) failed(i int, err error) error {
	if err == nil {
		return nil
	}
	if needsReset(err) {
		r.task.peers.remote(r.Peers[i]).reset(r.links[i])
	}
	r.task.mu.Lock()
	defer r.task.mu.Unlock()
	r.primary.Lost(r.Peers[i])
	r.task.sendDue()
	return fmt.Errorf("peer %s: %w", r.Peers[i], err)
}

// stage erasure-codes the shard and sends each host its piece. It returns when every host has its piece on disk.
func (r *round) stage(ctx context.Context) error {
	var streams []*exchange
	whole := false
	defer func() {
		for _, x := range streams {
			// A last frame without a shard makes the host drop the incomplete piece. If sending that frame fails, the broken connection has
			// the same effect.
			if !whole {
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
	ctx, cancel := context.WithTimeout(ctx, chunkTimeout)
	defer cancel()
	var group errgroup.Group
	for i, x := range streams {
		group.Go(func() error {
			it := item{Shard: r.Shard, Epoch: r.Epoch, Piece: r.Piece(i)}
			err := x.more(head{Kind: kindStage, Task: r.task.def, Last: true, Items: []item{it}})
			if err == nil {
				_, _, err = x.next(ctx)
			}
			return r.failed(i, err)
		})
	}
	return group.Wait()
}

// export codes the shard's current content, and sends each block to its host.
func (r *round) export(ctx context.Context, streams []*exchange) error {
	t := r.task
	advance, end := t.sendingWork(len(r.Gaps) > 0)
	defer end()
	w, err := newStriper(r.Stripe, func(i int, block []byte) error {
		advance(len(block))
		t.mu.Lock()
		outdated := t.primary != r.primary || r.primary.Outdated(r.Round)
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

// anchor makes the new stripe the snapshot of one host's replica. A replica without usable data is replaced, and is then sent the changes
// since the snapshot began.
func (r *round) anchor(ctx context.Context, i int) error {
	t, at := r.task, replicaID{r.Peers[i], r.Shard}
	h := head{Kind: kindAnchor, Task: t.def, Items: []item{{Shard: r.Shard, Position: r.At, Stripe: r.Stripe}}}
	var pending []byte
	in := r.installs[at.peer]
	if in != nil {
		h.Kind = kindReplace
		h.Items[0].Size = len(in.pending)
		pending = in.pending
	}
	if _, err := t.callInEpoch(ctx, r.primary, at, r.links[i], h, pending); err != nil {
		return err
	}
	if in != nil {
		in.stripe = r.Stripe.Kept()
		return t.catchUp(ctx, r.primary, r.links[i], at, in)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	r.primary.Holds(at.peer, r.Shard, r.Stripe.Kept())
	return nil
}

// Audit sends a sync to the replica hosts of all states. That detects lost replicas and pieces even of shards that never change. It is
// unrelated to the comparison of data with records in audit.go.
func (p *Peers) Audit() {
	for _, t := range p.all() {
		t.mu.Lock()
		if t.primary != nil {
			t.primary.Lost("")
			t.sendDue()
		}
		t.mu.Unlock()
	}
}
