// SPDX-License-Identifier: Apache-2.0

// This file stages, anchors, reads and verifies a replica host's pieces of erasure-coded snapshots. A host cannot merge a tail into a
// piece, so it asks the primary for a new piece. Until that arrives, it spills old parts from the journal to files.

package peer

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// A host asks for a new piece when the tail exceeds both half the piece's size and minCodedTailBytes, or when it has more than
// maxCodedParts parts.
const (
	minCodedTailBytes = 256 << 10
	maxCodedParts     = 4096
)

// anchor applies kindAnchor: it makes a staged piece the replica's snapshot, and drops the parts of the tail that the snapshot includes. It
// answers Refused to an older epoch, and Gap if the replica is incomplete, lacks the piece or would lose batches.
func (s *hostedShard) anchor(it item) replica.Verdict {
	if !s.Seal(it.Epoch) {
		return replica.Refused
	}
	if !s.Complete {
		return replica.Gap
	}
	p, ok := s.Anchor(it.Stripe.ID, it.Position.Level())
	if !ok {
		return replica.Gap
	}
	s.crowded = false
	s.Base, s.BaseBytes = "", 0
	if !p.Coded() {
		s.Base, s.BaseBytes = p.File, p.Bytes
	}
	for len(s.Tail) > 0 && s.Floor.Covers(s.Tail[0].Level) {
		s.Tail = s.Tail[1:]
	}
	return replica.Taken
}

// replace applies kindReplace: it discards the replica's data, and starts again from a staged piece and the prepared part pending. It
// answers Gap if the piece is missing, and Refused to an older epoch.
func (s *hostedShard) replace(it item, pending part) replica.Verdict {
	if _, ok := s.Piece(it.Stripe.ID); !ok {
		return replica.Gap
	}
	if !s.Install(it.Epoch, it.Position) {
		return replica.Refused
	}
	*s = hostedShard{Replica: s.Replica, Pieces: s.Pieces}
	if it.Position.Pending.Number != 0 {
		s.Prepared = pending
	}
	return s.anchor(it)
}

// needsNewPiece reports whether the primary should erasure-code the shard again, because the replica's piece is missing or damaged, or its
// tail is too long.
func (s *hostedShard) needsNewPiece() bool {
	if !s.Stripe.Coded() {
		return false
	}
	manyParts := s.crowded || len(s.Tail) > maxCodedParts
	return s.lacksPiece() || manyParts || s.tailBytes() > max(minCodedTailBytes, pieceBytes(s.Stripe)/2)
}

// lacksPiece reports whether the replica is anchored in a stripe whose piece is missing or damaged here.
func (s *hostedShard) lacksPiece() bool {
	_, found := s.Piece(s.Stripe.ID)
	unusable := !found || s.damaged == s.Stripe.ID
	return s.Stripe.Coded() && unusable
}

// files returns the names of all files that the replica uses, apart from the journal.
func (s *hostedShard) files() []string {
	names := []string{s.Base}
	for _, p := range s.Pieces {
		names = append(names, p.File)
	}
	for _, p := range s.Tail[:s.spilled()] {
		names = append(names, p.File)
	}
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name == "" })
}

// lose records that one of the replica's files is missing. Unless that file is a piece, the replica becomes incomplete.
func (s *hostedShard) lose(file string) {
	pieces := len(s.Pieces)
	s.Drop(func(p replica.Piece) bool { return p.File == file })
	s.Complete = s.Complete && len(s.Pieces) < pieces
}

// spilled returns how many parts at the start of the tail are in files instead of the journal.
func (s *hostedShard) spilled() int {
	if i := slices.IndexFunc(s.Tail, func(p part) bool { return p.File == "" }); i >= 0 {
		return i
	}
	return len(s.Tail)
}

// spill applies kindSpill: it notes that the first parts of the tail are now in a file instead of the journal. It refuses if the replica
// has been anchored in another stripe meanwhile.
func (s *hostedShard) spill(file string, it item) replica.Verdict {
	if s.Stripe != it.Stripe || it.Parts > len(s.Tail) {
		return replica.Refused
	}
	s.Tail = slices.Clone(s.Tail) // The tail is copied before it is changed, because a recovery may be reading it.
	for i, offset := s.spilled(), 0; i < it.Parts; i++ {
		s.Tail[i].File, s.Tail[i].Offset = file, offset
		offset += s.Tail[i].Size
	}
	return replica.Taken
}

// spill copies the tail of an erasure-coded replica from the journal to a file, so that the journal can be truncated. It need not hold
// filesMu, because it reads only the journal and runs in Run, which is also what truncates the journal.
func (k *ReplicaHost) spill(ctx context.Context, w shardView) error {
	f, err := k.newBase()
	if err != nil {
		return err
	}
	it := item{Shard: w.shard, Stripe: w.held.Stripe, Parts: len(w.held.Tail)}
	h := head{Kind: kindSpill, Task: w.task, Base: filepath.Base(f.Name()), Items: []item{it}}
	defer k.removeIfUnused(h)
	out := bufio.NewWriterSize(f, chunk)
	for _, p := range w.held.Tail[w.held.spilled():] {
		var body []byte
		if body, err = k.readPart(p); err != nil {
			break
		}
		_, _ = out.Write(body) // A write error can be ignored here, because the writer's Flush reports it.
	}
	if err := errors.Join(err, out.Flush(), f.Sync(), f.Close(), regularfile.SyncDir(k.dir)); err != nil {
		return err
	}
	_, err = k.applyDurably(ctx, h, nil, nil)
	return err
}

// readAt reads a range of one of the ReplicaHost's files. A missing, truncated or unreadable file gives stateapi.ErrCorrupt.
func (k *ReplicaHost) readAt(file string, offset int64, size int) ([]byte, error) {
	b := make([]byte, size)
	f, err := os.Open(filepath.Join(k.dir, file))
	if err == nil {
		_, err = f.ReadAt(b, offset)
		_ = f.Close() // The file was only read, so an error in closing it loses nothing.
	}
	return b, asDamage(err)
}

// shard returns the replica of a shard, or nil. The caller holds mu.
func (k *ReplicaHost) shard(name stateapi.Name, shard int) *hostedShard {
	if t := k.tasks[name]; t != nil {
		return t.shards[shard]
	}
	return nil
}

// block answers kindBlock, with which a recovery reads an erasure-coded piece one block at a time. A piece with a bad block is kept, since
// the recovery may need its other blocks.
func (k *ReplicaHost) block(h head) ([]byte, error) {
	if len(h.Items) != 1 {
		return nil, fmt.Errorf("a block of %d shards: %w", len(h.Items), stateapi.ErrCorrupt)
	}
	it := h.Items[0]
	var p replica.Piece
	k.mu.Lock()
	if s := k.shard(h.Task.Name, it.Shard); s != nil {
		p, _ = s.Piece(it.Stripe.ID)
	}
	k.mu.Unlock()
	if !p.Coded() || it.Row < 0 || it.Row >= rowsOf(p.Stripe) {
		return nil, fmt.Errorf("row %d of stripe %x of shard %d is not here", it.Row, it.Stripe.ID, it.Shard)
	}
	return k.readBlock(h.Task.Name, it.Shard, p, it.Row)
}

// readBlock reads a block with its checksum. It logs and remembers damage, so that the primary is asked for a new piece.
func (k *ReplicaHost) readBlock(name stateapi.Name, shard int, p replica.Piece, row int64) ([]byte, error) {
	offset, size := blockAt(p.Stripe, row)
	stored, err := k.readAt(p.File, offset, size)
	if err == nil {
		if _, err = checkBlock(p.Stripe, p.Index, row, stored); err == nil {
			return stored, nil
		}
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if s := k.shard(name, shard); errors.Is(err, stateapi.ErrCorrupt) && s != nil && s.Stripe == p.Stripe && s.damaged != p.ID {
		s.damaged = p.ID
		k.log.Error("an erasure-coded piece of a replica is damaged; its primary has to send a new one",
			zap.Any("state", name), zap.Int("shard", shard), zap.String("file", p.File), zap.Error(err))
	}
	return nil, err
}

// survey answers kindSurvey: it seals the requested replicas, and returns the metadata, the pieces and the size of each.
func (k *ReplicaHost) survey(ctx context.Context, h head) ([]item, error) {
	items, held, err := k.seal(ctx, h)
	for i := range items {
		items[i].Replica, items[i].Pieces = held[i].Replica, held[i].Pieces
		items[i].Finals = held[i].Finals
		items[i].Bytes = held[i].BaseBytes + held[i].tailBytes()
	}
	return items, err
}
