// SPDX-License-Identifier: Apache-2.0

// This file is the upstream buffer: batches for one way, kept until its site has released them.

package border

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"sync"

	"github.com/cespare/xxhash/v2"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/regular"
	"github.com/gust-stream/gust/stateapi/journal"
)

const (
	bufferFile = 16 << 20
	// mostRecent is how many bytes of the newest batches are in memory too, mostRead how many are handed out at once.
	mostRecent = 4 << 20
	mostRead   = 256 << 10
	// batchVersion is the tag of a batch in the journal.
	batchVersion = 1
)

// buffer is a journal of batches; a batch's end in it is its sequence number. Beside it the file "released" has a position before which nothing is
// needed (u64, and its XXH64, little-endian). That is never synced: an old or damaged one makes tuples come twice, and loses none.
type buffer struct {
	journal *journal.Journal
	mark    *os.File
	log     *zap.Logger
	// incarnation is new at each opening. Batches are sent before their fsync, so after a crash a position may come to name another one.
	incarnation uint64
	marked      uint64 // what mark says; tidy's own

	mu       sync.Mutex // guards all below, and keeps recent in the journal's order
	recent   []journal.Record
	late     journal.Record // the newest batch, if it is not in the journal yet
	end      uint64         // of that batch or else of the journal
	released uint64
}

func openBuffer(ctx context.Context, dir string, log *zap.Logger) (*buffer, error) {
	j, err := journal.Open(dir, journal.Options{FileSize: bufferFile}, log)
	if err != nil {
		return nil, fmt.Errorf("open upstream buffer: %w", err)
	}
	mark, err := regular.OpenFile(filepath.Join(dir, "released"), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open upstream buffer: %w", err), j.Close(ctx))
	}
	b := &buffer{journal: j, mark: mark, log: log, incarnation: rand.Uint64() | 1, end: j.End(), released: j.Start()}
	var raw [16]byte
	if _, err := mark.ReadAt(raw[:], 0); err == nil && xxhash.Sum64(raw[:8]) == binary.LittleEndian.Uint64(raw[8:]) {
		if b.marked = binary.LittleEndian.Uint64(raw[:]); b.marked <= j.End() {
			b.released = max(b.released, b.marked)
		}
	} else if err := b.setMark(b.released); err != nil { // now, so that it needs no room on a disk that has become full
		return nil, errors.Join(fmt.Errorf("open upstream buffer: %w", err), mark.Close(), j.Close(ctx))
	}
	return b, nil
}

// add appends a copy of a batch. It is durable after the next sync. If the disk is known to have room, only that or the next batch writes it, so that
// a tuple that comes alone is sent first.
func (b *buffer) add(batch []byte) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if err := b.catchUp(); err != nil {
		return err
	}
	r := journal.Record{Position: b.end, Body: slices.Clone(batch)}
	var fits bool
	if r.End, fits = b.journal.Fits(len(batch)); fits {
		b.late = r
	} else if _, _, err := b.journal.Append(batchVersion, batch); err != nil {
		return err
	}
	b.recent, b.end = append(b.recent, r), r.End
	b.forget(b.end - min(b.end, mostRecent))
	return nil
}

// catchUp writes the late batch. The caller holds mu.
func (b *buffer) catchUp() error {
	if b.late.End == 0 {
		return nil
	}
	if _, _, err := b.journal.Append(batchVersion, b.late.Body); err != nil {
		return err
	}
	b.late = journal.Record{}
	return nil
}

// forget takes the batches that end at position or before out of memory. The caller holds mu.
func (b *buffer) forget(position uint64) {
	n := b.after(position)
	clear(b.recent[:n])
	b.recent = b.recent[n:]
}

func (b *buffer) after(position uint64) int {
	return sort.Search(len(b.recent), func(i int) bool { return b.recent[i].End > position })
}

func (b *buffer) sync(ctx context.Context) error {
	b.mu.Lock()
	err := b.catchUp()
	b.mu.Unlock()
	return errors.Join(err, b.journal.Sync(ctx, b.journal.End()))
}

// extent is what has not been released.
func (b *buffer) extent() (start, end uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.released, b.end
}

// read fills batches, which is empty, with those that begin from one position on and before another, at least one. What the disk has lost comes as an empty batch.
func (b *buffer) read(batches []journal.Record, from, before uint64) ([]journal.Record, error) {
	b.mu.Lock()
	inMemory := len(b.recent) > 0 && b.recent[0].Position <= from
	for i := b.after(from); inMemory && i < len(b.recent) && b.recent[i].Position < before; i++ {
		batches = append(batches, b.recent[i])
	}
	b.mu.Unlock()
	if len(batches) > 0 {
		return batches, nil
	}
	for r, err := range b.journal.Read(from) {
		if damage, ok := errors.AsType[*journal.DamageError](err); ok {
			b.log.Error("tuples in the upstream buffer are lost", zap.Error(err))
			r = journal.Record{End: damage.End}
		} else if err != nil {
			return nil, fmt.Errorf("read upstream buffer: %w", err)
		} else if r.Tag != batchVersion {
			return nil, fmt.Errorf("read upstream buffer: batch of version %d, this gust knows %d", r.Tag, batchVersion)
		}
		if batches = append(batches, r); r.End >= before {
			break
		}
	}
	if len(batches) == 0 {
		return nil, fmt.Errorf("no batch begins at position %d", from)
	}
	return batches, nil
}

// release says that all before a position has been processed.
func (b *buffer) release(position uint64) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if position > b.end {
		return fmt.Errorf("it released up to %d of %d bytes", position, b.end)
	}
	b.released = max(b.released, position)
	b.forget(position)
	return nil
}

// tidy gives back the disk of what was released.
func (b *buffer) tidy() error {
	released, _ := b.extent()
	position := min(released, b.journal.Synced()) // beyond, other batches may lie after a crash
	if position == b.marked {
		return nil
	}
	if err := b.journal.Truncate(position); err != nil {
		return err
	}
	return b.setMark(position)
}

func (b *buffer) setMark(position uint64) error {
	raw := binary.LittleEndian.AppendUint64(nil, position)
	if _, err := b.mark.WriteAt(binary.LittleEndian.AppendUint64(raw, xxhash.Sum64(raw)), 0); err != nil && !noRoom(err) {
		return err
	}
	b.marked = position
	return nil
}

func (b *buffer) close(ctx context.Context) error {
	return errors.Join(b.sync(ctx), b.tidy(), b.mark.Close(), b.journal.Close(ctx))
}
