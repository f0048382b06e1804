// SPDX-License-Identifier: Apache-2.0

// This file loads a large namespace from this machine's snapshot in the background, so that its task can start at once after a reboot.
// The commits since the snapshot begin the overlay. Snapshots keep the images and the journal of a namespace until its load has ended.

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

// snapshotSource is the Source of a load from the snapshot.
type snapshotSource struct {
	store  *Store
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

// loadInBackground begins the load of a namespace that needs one, and reports whether it has.
func (s *Store) loadInBackground(n *namespace, later []committed) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.table != nil || n.fault != nil || len(n.saved.Images) == 0 {
		return false
	}
	t, err := table.NewHidden(s.arena, n.id, int(n.saved.Def.Shards), &s.config.Table)
	if err != nil {
		return false // loadTable deals with that
	}
	t.SetPosition(n.saved.Position)
	t.SetSession(n.saved.Session)
	n.table = t
	source := &snapshotSource{store: s, images: n.saved.Images}
	work := s.BeginWork(n.saved.Def.Name, stateapi.PhaseLoading)
	work.Expect(imageBytes(n.saved.Images))
	l := s.beginLoad(n, source, work)
	n.queue = later
	l.replays = true
	if err := n.applyQueue(s); err == nil { // otherwise the applier rebuilds the table
		t.SetApplied(n.saved.Commit)
	}
	l.replays = false
	shards := int(n.saved.Def.Shards)
	s.spawn(func(ctx context.Context) {
		select {
		case s.loaders <- struct{}{}:
			s.fillFromDisk(ctx, l, source, shards)
			<-s.loaders
		case <-ctx.Done():
		}
	})
	return true
}

func (s *Store) fillFromDisk(ctx context.Context, l *Load, source *snapshotSource, shards int) {
	for shard := range shards {
		err := s.eachImage(ctx, source.within(shard, shards), func(image []byte) error { return l.Install(shard, image) })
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
