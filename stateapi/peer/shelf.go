// SPDX-License-Identifier: Apache-2.0

// This file has a keeper's pieces of coded snapshots: they are staged, anchored in, read, and checked. A keeper cannot merge batches into a piece, so
// it asks the owner for a new one, and until then moves old batches out of the journal's way.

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

	"github.com/gust-stream/gust/internal/regular"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// A piece may have half its size in batches behind it, codedTailLeast bytes in any case, and never more than codedPartsMost batches.
const (
	codedTailLeast = 256 << 10
	codedPartsMost = 4096
)

// anchor applies kindAnchor.
func (s *heldShard) anchor(it item) replica.Verdict {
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
	s.Base, s.BaseBytes = "", 0
	if !p.Coded() {
		s.Base, s.BaseBytes = p.File, p.Bytes
	}
	for len(s.Tail) > 0 && s.Floor.Covers(s.Tail[0].Level) {
		s.Tail = s.Tail[1:]
	}
	return replica.Taken
}

// replace applies kindReplace.
func (s *heldShard) replace(it item, pending part) replica.Verdict {
	if _, ok := s.Piece(it.Stripe.ID); !ok {
		return replica.Gap
	}
	if !s.Install(it.Epoch, it.Position) {
		return replica.Refused
	}
	*s = heldShard{Copy: s.Copy, Shelf: replica.Shelf{Pieces: s.Pieces}}
	if it.Position.Pending.Number != 0 {
		s.Prepared = pending
	}
	return s.anchor(it)
}

// stale says whether the owner should code the shard anew.
func (s *heldShard) stale() bool {
	return s.lacksPiece() || s.Stripe.Coded() && (len(s.Tail) > codedPartsMost || s.tailBytes() > max(codedTailLeast, pieceBytes(s.Stripe)/2))
}

// lacksPiece says whether the copy is anchored in a piece that is missing or damaged.
func (s *heldShard) lacksPiece() bool {
	_, there := s.Piece(s.Stripe.ID)
	return s.Stripe.Coded() && (!there || s.damaged == s.Stripe.ID)
}

// files names all that the shard has outside the journal.
func (s *heldShard) files() []string {
	names := []string{s.Base}
	for _, p := range s.Pieces {
		names = append(names, p.File)
	}
	for _, p := range s.Tail[:s.spilled()] {
		names = append(names, p.File)
	}
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name == "" })
}

// lose takes note that one of the shard's files is missing.
func (s *heldShard) lose(file string) {
	pieces := len(s.Pieces)
	s.Drop(func(p replica.Piece) bool { return p.File == file })
	s.Complete = s.Complete && len(s.Pieces) < pieces
}

// spilled is how many parts, from the first on, lie in files.
func (s *heldShard) spilled() int {
	if i := slices.IndexFunc(s.Tail, func(p part) bool { return p.File == "" }); i >= 0 {
		return i
	}
	return len(s.Tail)
}

// spill applies kindSpill, unless the shard was anchored anew meanwhile.
func (s *heldShard) spill(file string, it item) replica.Verdict {
	if s.Stripe != it.Stripe || it.Parts > len(s.Tail) {
		return replica.Refused
	}
	s.Tail = slices.Clone(s.Tail) // a successor may be reading the old one
	for i, offset := s.spilled(), 0; i < it.Parts; i++ {
		s.Tail[i].File, s.Tail[i].Offset = file, offset
		offset += s.Tail[i].Size
	}
	return replica.Taken
}

// spill moves the parts of a coded shard from the journal into a file, one behind the other. Only Run calls it, so nothing is removed meanwhile.
func (k *Keeper) spill(ctx context.Context, w merging) error {
	f, err := k.newBase()
	if err != nil {
		return err
	}
	h := head{Kind: kindSpill, Task: w.task, Base: filepath.Base(f.Name()), Items: []item{{Shard: w.shard, Stripe: w.held.Stripe, Parts: len(w.held.Tail)}}}
	defer k.unnameUntaken(h)
	out := bufio.NewWriterSize(f, chunk)
	for _, p := range w.held.Tail[w.held.spilled():] {
		var body []byte
		if body, err = k.readPart(p); err != nil {
			break
		}
		_, _ = out.Write(body) // Flush tells
	}
	if err := errors.Join(err, out.Flush(), f.Sync(), f.Close(), regular.SyncDir(k.dir)); err != nil {
		return err
	}
	_, err = k.durable(ctx, h, nil, nil)
	return err
}

// readAt reads a stretch of one of the keeper's files. One that is missing, too short or unreadable is stateapi.ErrCorrupt.
func (k *Keeper) readAt(file string, offset int64, size int) ([]byte, error) {
	b := make([]byte, size)
	f, err := os.Open(filepath.Join(k.dir, file))
	if err == nil {
		_, err = f.ReadAt(b, offset)
		_ = f.Close() // only read from
	}
	return b, asDamage(err)
}

// shard finds a shard, or nil. The caller holds mu.
func (k *Keeper) shard(name stateapi.Name, shard int) *heldShard {
	if t := k.tasks[name]; t != nil {
		return t.shards[shard]
	}
	return nil
}

// block answers kindBlock. A piece with a bad block stays, since the successor may need its other rows.
func (k *Keeper) block(h head) ([]byte, error) {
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

// readBlock reads a block with its checksum. Damage is logged and remembered, so that the owner is asked for another piece.
func (k *Keeper) readBlock(name stateapi.Name, shard int, p replica.Piece, row int64) ([]byte, error) {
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
		k.log.Error("a piece of a copy is damaged, its owner has to send another", zap.Any("state", name), zap.Int("shard", shard), zap.String("file", p.File), zap.Error(err))
	}
	return nil, err
}

// survey answers kindSurvey.
func (k *Keeper) survey(ctx context.Context, h head) ([]item, error) {
	items, held, err := k.seal(ctx, h)
	for i := range items {
		items[i].Copy, items[i].Pieces = held[i].Copy, held[i].Pieces
	}
	return items, err
}
