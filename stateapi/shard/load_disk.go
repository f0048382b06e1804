// SPDX-License-Identifier: Apache-2.0

// This file loads a large namespace from this machine's snapshot in the background, so that its task can start at once after a reboot.
// The commits since the snapshot are read from the journal (load_tail.go). Snapshots keep the images and the journal of a namespace until its
// load has ended.

package shard

import (
	"context"
	"errors"
	"io"
	"sort"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/segment"
	"github.com/gust-stream/gust/stateapi/table"
)

// defaultBackgroundBytes is the size of all images from which a start does not wait for the tables. Loading less takes under 0.2 s.
const defaultBackgroundBytes = 128 << 20

// snapshotSource is the Source of a load from the snapshot and the journal.
type snapshotSource struct {
	store  *Store
	tail   *journalTail
	images []image // in the order of their hashes
	finder table.Finder
}

func (i image) lastHash() uint64 {
	_, last := rangeAround(i.Prefix, i.Depth)
	return last
}

// from returns the images from the first one that ends at or after a hash.
func (s *snapshotSource) from(hash uint64) []image {
	return s.images[sort.Search(len(s.images), func(i int) bool { return s.images[i].lastHash() >= hash }):]
}

// within returns the images that may have keys of a shard.
func (s *snapshotSource) within(shard, shards int) (images []image) {
	first, last := shardRange(shard, shards)
	for _, i := range s.from(first) {
		images = append(images, i)
		if i.lastHash() >= last {
			break
		}
	}
	return images
}

// LookUp answers only for the first key, because the others gain nothing from being read together.
func (s *snapshotSource) LookUp(_ context.Context, _ int, keys [][]byte) ([]Value, error) {
	parts := s.store.journal.Parts()
	defer parts.Close()
	if v, known, err := s.tail.find(parts, keys[0]); known || err != nil {
		return []Value{v}, err
	}
	images := s.from(segment.Hash(keys[0]))
	if len(images) == 0 {
		return []Value{{}}, nil
	}
	f, err := regularfile.Open(s.store.imagesPath(images[0].File))
	if err != nil {
		return nil, err
	}
	defer f.Close() //nolint:errcheck // only read from
	value, found, err := s.finder.Find(io.NewSectionReader(f, images[0].Offset, images[0].Length), keys[0])
	return []Value{{Bytes: value, Found: found}}, err
}

// planLoads returns an empty tail for each namespace that a start loads in the background, by its id. Those are all that have to be read
// from a snapshot, if that is much and fits into memory.
func (s *Store) planLoads(states map[uint64]*saved, inMemory map[uint64]*table.Table) map[uint64]*journalTail {
	tails := map[uint64]*journalTail{}
	var unread int64
	for id, one := range states {
		if inMemory[id] == nil && len(one.Images) > 0 && one.Aside == nil { // A tail reads only from the journal.
			tails[id] = newJournalTail(one)
			unread += imageBytes(one.Images)
		}
	}
	if unread < s.backgroundBytes || !s.HasRoom(unread) {
		return nil
	}
	return tails
}

// loadInBackground begins the load of a namespace that has no fault.
func (s *Store) loadInBackground(n *namespace, tail *journalTail) {
	tail.seal()
	n.mu.Lock()
	defer n.mu.Unlock()
	t, err := table.NewHidden(s.arena, n.id, int(n.saved.Def.Shards), &s.config.Table)
	if err != nil {
		n.reload(s, err.Error())
		return
	}
	t.SetPosition(tail.position)
	t.SetApplied(n.saved.Commit)
	t.SetSession(n.saved.Session)
	n.table = t
	source := &snapshotSource{store: s, tail: tail, images: n.saved.Images}
	work := s.BeginWork(n.saved.Def.Name, stateapi.PhaseLoading)
	work.Expect(imageBytes(n.saved.Images) + tail.bytes)
	l := s.beginLoad(n, source, work)
	shards := int(n.saved.Def.Shards)
	s.spawn(func(ctx context.Context) {
		select {
		case s.loaders <- struct{}{}:
			s.fillFromDisk(ctx, l, source, shards)
			<-s.loaders
		case <-ctx.Done():
		}
	})
}

func (s *Store) fillFromDisk(ctx context.Context, l *Load, source *snapshotSource, shards int) {
	parts := s.journal.Parts()
	defer parts.Close()
	for shard := range shards {
		err := s.eachImage(ctx, source.within(shard, shards), func(image []byte) error { return l.Install(shard, image) })
		if err == nil {
			err = source.tail.eachBatch(parts, shard, func(batch []byte) error { return l.Apply(shard, batch) })
		}
		if err == nil {
			err = l.Arrived(shard)
		}
		if errors.Is(err, ErrLoadEnded) || ctx.Err() != nil {
			return
		}
		if err != nil {
			l.n.mu.Lock()
			if l.n.load == l {
				l.n.failLoad(s, err)
			}
			l.n.mu.Unlock()
			return
		}
	}
	s.log.Info("loaded a state from disk while it could be used", zap.Stringer("state", l.n))
}

func imageBytes(images []image) (sum int64) {
	for _, i := range images {
		sum += i.Length
	}
	return sum
}
