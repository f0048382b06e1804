// SPDX-License-Identifier: Apache-2.0

// This file recovers a state on a new primary, from the replicas that the record lists as sources.
//
//  1. The new primary fetches one replica of each shard, from all hosts in parallel. A host seals the replica with the new epoch before it
//     sends it. The old primary needs an answer from every replica, so it can no longer acknowledge a change that the fetched data lacks.
//  2. replica.Resolve keeps or drops the change that was in progress, in all shards alike. The state is now in memory, and clients may read
//     it.
//  3. The store writes a snapshot in the background. If that takes long, the task reports InMemory, and Nimbus lets it accept changes,
//     which it sends to the sources (recover_save.go).
//  4. The task reports HasState, and Nimbus marks the record Opened.
//
// The invariant is that the sources have every acknowledged change until the record is Opened. If the new primary crashes before that, it
// or another supervisor starts again from them. A restarted primary that finds the state of step 3 on its disk continues with step 4.

package peer

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/shard"
)

// recovery is one attempt to fetch a state from its replicas.
type recovery struct {
	task  *task
	epoch uint64
	store *shard.Adopting

	mu        sync.Mutex          // guards all below
	sources   [][]replica.Peer    // the replica hosts to ask, by shard
	found     []replica.Replica   // the metadata of each shard; Complete once the shard has arrived
	undecided map[string][][]byte // the undecided parts, by item.What and then by shard
	bytes     int64
}

// failures counts the attempts of one epoch that have fetched data in vain.
type failures struct {
	epoch uint64
	count int
}

// hopefulAttempts is how many attempts may fail before clients stop regarding another one as progress.
const hopefulAttempts = 3

// recover fetches the state into memory, and starts to write it to disk.
func (t *task) recover(ctx context.Context, c replica.Config) error {
	if err := t.peers.storeReady(ctx); err != nil {
		return err
	}
	// The notification may be older than this process, and the state here newer than its sources.
	w, err := t.peers.readRecord(ctx, t.def.Name)
	if err != nil {
		return err
	}
	if w.Config.Epoch > c.Epoch || w.Config.Epoch == c.Epoch && w.Config.Opened {
		t.peers.Configure(w)
		return nil
	}
	if c.Serves() { // Changes may have been numbered in this epoch, so the recovery needs a new one.
		if err := t.peers.Control.Report(ctx, replica.Report{Def: t.def, From: t.peers.Self, Epoch: c.Epoch, Lost: true}); err != nil {
			return err
		}
		return fmt.Errorf("the recovered state was lost before it was on disk; recovering it again: %w", stateapi.ErrNotReady)
	}
	// An earlier process may have reported HasState, which Nimbus can apply at any time. Another fetch would take that state off the disk.
	local, err := t.peers.Store.Resume(ctx, t.def.Name)
	if err != nil {
		return err
	}
	if local.Found && !local.Unsaved && beganIn(local) == c.Epoch {
		t.keepSaved(c.Epoch)
		return nil
	}
	if t.failures.epoch != c.Epoch {
		t.failures = failures{epoch: c.Epoch}
	}
	return t.adopt(ctx, c)
}

// adopt fetches the state into memory.
func (t *task) adopt(ctx context.Context, c replica.Config) error {
	began := time.Now()
	store, err := t.peers.Store.BeginAdoption(t.def)
	if err != nil {
		return err
	}
	defer store.Cancel()
	if t.failures.count >= hopefulAttempts {
		store.Work().Doubt()
	}
	shards := int(t.def.Shards)
	r := &recovery{task: t, epoch: c.Epoch, store: store, sources: make([][]replica.Peer, shards), found: make([]replica.Replica, shards)}
	r.undecided = map[string][][]byte{whatWriting: make([][]byte, shards), whatPrepared: make([][]byte, shards)}
	for i := range r.sources {
		r.sources[i] = slices.Clone(forShard(c.Sources, i))
	}
	if slices.ContainsFunc(r.sources, func(sources []replica.Peer) bool { return len(sources) > 1 }) {
		err = r.gather(ctx, c)
	} else {
		err = r.fetch(ctx)
	}
	if err != nil {
		if r.bytes > 0 && !errors.Is(err, stateapi.ErrNoRoom) {
			t.failures.count++
		}
		if c.Former != "" && !errors.Is(err, stateapi.ErrNoRoom) && !errors.Is(err, errNewer) { // neither error is the fault of a source
			r.checkForDamage()
		}
		return err
	}
	fetched := time.Now()
	if err := r.finish(ctx); err != nil {
		return err
	}
	t.peers.log.Info("state was recovered from its replicas", zap.Any("state", t.def.Name), zap.Int64("bytes", r.bytes),
		zap.Duration("fetched_in", fetched.Sub(began)), zap.Duration("took", time.Since(began)), zap.Uint64("epoch", c.Epoch))
	t.beginSaving(c.Epoch, store)
	return nil
}

// fetch gets the only replica of each shard, from all hosts in parallel.
func (r *recovery) fetch(ctx context.Context) error {
	plan := map[replica.Peer][]int{}
	for i, sources := range r.sources {
		for _, p := range sources {
			plan[p] = append(plan[p], i)
		}
	}
	var group errgroup.Group
	for p, shards := range plan {
		group.Go(func() error {
			if err := r.from(ctx, p, replica.Stripe{}, shards); err != nil {
				return fmt.Errorf("peer %s: %w", p, err)
			}
			return nil
		})
	}
	err := group.Wait()
	if i := slices.IndexFunc(r.found, func(c replica.Replica) bool { return !c.Complete }); i >= 0 {
		return errors.Join(fmt.Errorf("no replica host has a complete replica of shard %d: %w", i, stateapi.ErrNotReady), err)
	}
	return err
}

// errNewer means that a replica has seen a newer epoch, so this recovery is out of date.
var errNewer = errors.New("a newer epoch has begun")

// from fetches shards from one host. If the snapshot of the stripe have is already installed, it fetches only what follows that. After an
// error, the store may hold some of the data.
func (r *recovery) from(ctx context.Context, p replica.Peer, have replica.Stripe, shards []int) error {
	remote := r.task.peers.remote(p)
	_, bulk := remote.links()
	err := r.stream(ctx, bulk, have, shards)
	if err != nil && !errors.Is(err, errRefused) && !errors.Is(err, errNewer) {
		remote.reset(bulk)
	}
	return err
}

// stream sends kindFetch and installs the answer. It counts a shard as found only after the last frame.
func (r *recovery) stream(ctx context.Context, bulk *link, have replica.Stripe, shards []int) error {
	h := head{Kind: kindFetch, Task: r.task.def, SetRecord: r.task.currentRecord()}
	for _, i := range shards {
		h.Items = append(h.Items, item{Shard: i, Epoch: r.epoch, Stripe: have})
	}
	x, err := bulk.begin(ctx, h)
	if err != nil {
		return err
	}
	defer x.end()
	replicas := map[int]replica.Replica{}
	in := &incomingShard{recovery: r, shard: -1}
	for {
		answer, body, err := x.nextChunk(ctx)
		if err != nil {
			return err
		}
		for _, it := range answer.Items {
			if !slices.Contains(shards, it.Shard) {
				return fmt.Errorf("shard %d was not asked for: %w", it.Shard, stateapi.ErrCorrupt)
			}
			if it.What != "" {
				if err := in.frame(it, body); err != nil {
					return err
				}
				continue
			}
			if it.Verdict != replica.Taken {
				return errNewer
			}
			replicas[it.Shard] = it.Replica
			r.store.Work().Expect(it.Bytes)
		}
		if len(answer.Items) == 1 && answer.isChunk() {
			x.used(body)
		}
		if answer.Last {
			break
		}
	}
	if err := in.end(); err != nil {
		return err
	}
	for i, c := range replicas {
		if c.Complete {
			r.have(i, c)
		}
	}
	return nil
}

func (r *recovery) have(shard int, c replica.Replica) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.found[shard] = c
}

// incomingShard is the shard whose frames are currently arriving.
type incomingShard struct {
	recovery *recovery
	shard    int
	rest     []byte // the start of an image whose end has not arrived
}

// frame handles one frame of a shard. The frames of a shard are contiguous, so a frame of another shard ends it.
func (in *incomingShard) frame(it item, body []byte) error {
	if it.Shard != in.shard || it.What != whatImages {
		if err := in.end(); err != nil {
			return err
		}
	}
	in.shard = it.Shard
	r := in.recovery
	r.mu.Lock()
	r.bytes += int64(len(body))
	r.mu.Unlock()
	switch {
	case it.What == whatImages:
		return in.images(body)
	case r.undecided[it.What] != nil:
		r.mu.Lock()
		r.undecided[it.What][it.Shard] = body
		r.mu.Unlock()
		return nil
	case it.What == whatPart && isClear(body):
		return r.store.Clear(it.Shard)
	case it.What == whatPart:
		return r.store.Apply(body)
	}
	return fmt.Errorf("a frame with the unknown content %q: %w", it.What, stateapi.ErrCorrupt)
}

// images installs every image that is complete, and keeps the rest for the next call.
func (in *incomingShard) images(piece []byte) error {
	if len(in.rest) > 0 {
		in.rest = append(in.rest, piece...)
		piece = in.rest
	}
	for len(piece) >= 8 {
		n := binary.LittleEndian.Uint64(piece)
		if n > uint64(len(piece)-8) {
			break
		}
		if err := in.recovery.store.Install(in.shard, piece[8:8+n]); err != nil {
			return fmt.Errorf("shard %d: %w", in.shard, err)
		}
		piece = piece[8+n:]
	}
	if len(piece) != len(in.rest) { // otherwise rest is up to date, and a long image would be copied once for each chunk
		in.rest = slices.Clone(piece)
	}
	return nil
}

// end checks that no partial image is left. No checksum covers an image's length, so this is where a wrong one shows.
func (in *incomingShard) end() error {
	if len(in.rest) > 0 {
		return fmt.Errorf("an image of shard %d is truncated: %w", in.shard, stateapi.ErrCorrupt)
	}
	return nil
}

// finish resolves the undecided parts, and makes the state visible to clients.
func (r *recovery) finish(ctx context.Context) error {
	d, err := replica.Resolve(r.found)
	if err != nil {
		return err
	}
	// New numbers must exceed all earlier ones. After a loss of the cluster state, the record's epoch can be lower than the epochs in
	// those.
	above := r.epoch
	for _, at := range d.At {
		above = max(above, replica.EpochOf(at.Last)+1)
	}
	f := shard.Finish{Commit: above << 32, Prepared: d.Prepared.Number != 0, TxID: d.Prepared.TxID}
	var prepared, current stateapi.Batch
	var newest uint64
	for i, at := range d.At {
		if at.Committed > newest {
			newest, f.CommittedTx, f.HasCommitted = at.Committed, at.CommittedTx, true
		}
		err := r.settle(i, r.undecided[whatWriting][i], d.Writing[i])
		if err == nil {
			err = r.settle(i, r.undecided[whatPrepared][i], d.Pending[i])
		}
		if err == nil && at.Pending.Number != 0 {
			err = join(&prepared, r.undecided[whatPrepared][i])
		}
		if err == nil && d.Current.Kind == replica.Write && d.Current.Touches(i) {
			err = join(&current, r.undecided[whatWriting][i])
		}
		if err != nil {
			return fmt.Errorf("pending parts of shard %d: %w", i, err)
		}
	}
	if f.Prepared {
		f.Pending = prepared.Bytes()
	}
	if d.Current.Number != 0 { // open resends it, as it would after a restart
		c := shard.Change{Kind: shard.KindWrite, Batch: current.Bytes()}
		if d.Current.Kind == replica.Clear {
			c = shard.Change{Kind: shard.KindDrop}
		}
		if c.Note, err = json.Marshal(changeNote{d.Current}); err != nil {
			return err
		}
		r.store.Unmarked(c)
	}
	if f.Mark, err = json.Marshal(progressMark{Number: replica.FirstNumber(above), Epoch: r.epoch, At: d.At}); err != nil {
		return err
	}
	return r.store.Finish(ctx, f)
}

// join adds a shard's part to the batch from which it was split.
func join(whole *stateapi.Batch, part []byte) error {
	if part == nil {
		return nil
	}
	return stateapi.Operations(part, func(op byte, key, value []byte) error {
		if op == stateapi.OpDelete {
			whole.Delete(key)
		} else {
			whole.Put(key, value)
		}
		return nil
	})
}

// settle applies an undecided part if the recovery has decided to keep it.
func (r *recovery) settle(shard int, body []byte, s replica.Step) error {
	switch {
	case s != replica.Apply || body == nil:
		return nil
	case isClear(body):
		return r.store.Clear(shard)
	}
	return r.store.Apply(body)
}
