// SPDX-License-Identifier: Apache-2.0

// This file connects the store to replication. It defines the interface that the store calls for each change,
// and the methods through which replication reads the store.

package shard

import (
	"context"
	"errors"
	"math/bits"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/segment"
	"github.com/gust-stream/gust/stateapi/table"
)

// Replicator replicates the changes of namespaces to other machines. stateapi/peer
// implements it. Store.change describes the order of the calls.
type Replicator interface {
	// Ready blocks until the namespace can be read on this machine, which may take a recovery from replicas,
	// and returns the definition with which it was created. The store calls it before it opens a session.
	Ready(ctx context.Context, def stateapi.Definition) (stateapi.Definition, error)
	// Begin numbers a change before it is journaled, and returns a note that the store journals with it. The
	// store then calls Spread or Abandon.
	Begin(ctx context.Context, def stateapi.Definition, kind Kind, txid int64, batch []byte) (note []byte, err error)
	// Abandon reports that the change could not be journaled.
	Abandon(name stateapi.Name)
	// Spread blocks until every replica has the change. The store calls it once the change is durable locally,
	// and also before it answers a request that needs no new change, such as a repeated commit.
	Spread(ctx context.Context, def stateapi.Definition) error
	// Forget is called before a namespace is removed. It blocks until the replicas can no longer bring it back.
	Forget(ctx context.Context, def stateapi.Definition) error
	// Damaged reports that this machine has lost a namespace both in memory and on disk. A later Ready returns
	// once the namespace has been recovered from replicas, or if there are none.
	Damaged(name stateapi.Name)
}

// GapReporter is a Replicator that can record that a state lacks input.
type GapReporter interface {
	// ReportGap is called before a client causes a gap. It returns once the gap will be recorded.
	ReportGap(ctx context.Context, def stateapi.Definition, gap replica.InputGap) error
}

// ReportGap records a gap that the client of a session is about to cause.
func (s *Store) ReportGap(ctx context.Context, session uint64, gap replica.InputGap) error {
	s.mu.Lock()
	n := s.sessions[session]
	s.mu.Unlock()
	if n == nil {
		return stateapi.ErrFenced
	}
	n.mu.Lock()
	def := n.saved.Def
	n.mu.Unlock()
	if reporter, ok := s.replicator.(GapReporter); ok {
		return reporter.ReportGap(ctx, def, gap)
	}
	return nil
}

// earlySender is a Replicator that can replicate a change while the store syncs it.
type earlySender interface {
	// Appended is called between Begin and Spread, when only the sync remains. If that fails, the store journals nothing more.
	Appended(name stateapi.Name)
}

// Change is a journaled change that may not have reached every replica yet.
type Change struct {
	Kind  Kind
	TxID  int64
	Note  []byte
	Batch []byte `json:",omitempty"`
}

// Resumed is what replication needs in order to continue after a restart.
type Resumed struct {
	Found     bool
	Damaged   bool // the namespace exists but cannot be read
	Unsaved   bool // the namespace was adopted and is not on disk yet
	Mark      []byte
	Changes   []Change // the changes since Mark, in order; all but the last may lack their batches
	Pending   []byte   // the prepared batch, or nil
	PendingTx int64
}

// SetReplicator turns replication on. It must be called before Run.
func (s *Store) SetReplicator(c Replicator) { s.replicator = c }

// SetMark stores the replication mark of a namespace. The mark is opaque to the store and must account for
// every change up to the newest, so the store drops its list of unmarked changes. The next snapshot makes it
// durable.
func (s *Store) SetMark(name stateapi.Name, mark []byte) {
	if n := s.find(name); n != nil {
		n.mu.Lock()
		n.saved.Mark, n.saved.Changes = mark, nil
		n.mu.Unlock()
	}
}

// Resume waits for the change in progress and returns a namespace's replication progress. The Replicator must not let
// another change begin meanwhile, and the store must be ready.
func (s *Store) Resume(ctx context.Context, name stateapi.Name) (Resumed, error) {
	n := s.find(name)
	if n == nil {
		return Resumed{}, nil
	}
	if err := n.lockChanges(ctx); err != nil {
		return Resumed{}, err
	}
	defer n.unlockChanges()
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.gone {
		return Resumed{}, nil
	}
	if errors.Is(n.fault, stateapi.ErrCorrupt) {
		return Resumed{Damaged: true, Mark: n.saved.Mark}, nil
	}
	r := Resumed{Found: true, Unsaved: n.unsaved(), Mark: n.saved.Mark, Changes: n.saved.Changes}
	if n.saved.Prepared {
		r.Pending, r.PendingTx = n.saved.Batch, n.saved.TxID
	}
	return r, nil
}

// Inspect describes a namespace without waiting for the change in progress. It fills only the fields Found,
// Mark and Changes of Resumed.
func (s *Store) Inspect(name stateapi.Name) (Info, Resumed) {
	n := s.find(name)
	if n == nil {
		return Info{}, Resumed{}
	}
	info := n.info()
	n.mu.Lock()
	defer n.mu.Unlock()
	return info, Resumed{Found: !n.gone, Mark: n.saved.Mark, Changes: n.saved.Changes}
}

// ExportShard yields validated images of a shard's keys, which may include a few keys of other shards. The images contain
// every commit that was answered before the call. It does not wait for a change in progress.
func (s *Store) ExportShard(ctx context.Context, name stateapi.Name, shard int, yield func(image []byte) error) error {
	n := s.find(name)
	if n == nil {
		return nil
	}
	// Whoever loads these images later verifies only their checksums, which would vouch for damaged memory too.
	validated := func(image []byte) error {
		if _, err := table.CheckImage(image); err != nil {
			n.mu.Lock()
			defer n.mu.Unlock()
			return n.repairIfDamaged(s, err)
		}
		return yield(image)
	}
	return s.exportShard(ctx, n, shard, validated, func(uint64) error { return nil })
}

// exportShard is ExportShard without the validation. Before it reads the next segment, and at its end, it calls passed with the highest
// hash that it has exported.
func (s *Store) exportShard(
	ctx context.Context, n *namespace, shard int, yield func(image []byte) error, passed func(hash uint64) error,
) error {
	shards := int(n.info().Shards)
	prefix, last := shardRange(shard, shards)
	var image table.Image
	for hash := prefix; ; {
		if err := n.lockReadable(ctx); err != nil {
			return err
		}
		var ok bool
		var err error
		image, ok, err = s.image(n, image.Bytes[:0], hash, allCommits)
		err = n.repairIfDamaged(s, err)
		n.mu.Unlock()
		switch {
		case err != nil || !ok:
		case 1<<segment.Depth(image.Bytes) < shards: // the segment covers several shards
			err = s.pickShard(image.Bytes, shard, shards, yield)
		default:
			err = yield(image.Bytes)
		}
		if err == nil {
			err = passed(min(image.Next-1, last)) // Next is 0 after the last segment
		}
		if err != nil {
			return err
		}
		if hash = image.Next; hash == 0 || hash > last {
			return ctx.Err()
		}
	}
}

// pickShard copies one shard's entries from an image into a scratch table, and yields that table's images.
func (s *Store) pickShard(from []byte, shard, shards int, yield func(image []byte) error) error {
	t, err := s.newWindow(shards, 0, 0)
	if err != nil {
		return err
	}
	defer t.close()
	prefix, _ := shardRange(shard, shards)
	if err := t.InstallIn(from, prefix, uint8(bits.TrailingZeros(uint(shards)))); err != nil {
		return err
	}
	var image table.Image
	for hash := uint64(0); ; {
		var ok bool
		if image, ok, err = t.Image(image.Bytes[:0], hash); err == nil && ok {
			err = yield(image.Bytes)
		}
		if hash = image.Next; err != nil || hash == 0 {
			return err
		}
	}
}

// shardRange returns the first and the last hash of a shard.
func shardRange(shard, shards int) (first, last uint64) {
	depth := bits.TrailingZeros(uint(shards))
	first = uint64(shard) << (63 - depth) << 1
	return first, first | ^uint64(0)>>depth
}
