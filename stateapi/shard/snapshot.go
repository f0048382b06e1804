// SPDX-License-Identifier: Apache-2.0

// This file takes snapshots: what the journal before them has said, so that it can be cut.

package shard

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/stateapi/table"
)

// mostFiles is how many files of images there are at most, but for those that only damaged namespaces need.
const mostFiles = 32

// snapshot is one that is being taken. It has each namespace as of a position of the journal; an image may have later commits: to bring them in
// again, in the same order, changes nothing.
type snapshot struct {
	store *Store
	list  *manifestWriter
	file  imagesFile

	position uint64            // the journal is needed from here
	spoiled  map[uint64]bool   // files whose images are made anew
	used     map[uint64]bool   // files that the manifest names
	last     map[uint64]*saved // what the snapshot before has, once it was needed
	done     []entry
}

// entry is what a namespace has in the snapshot.
type entry struct {
	n        *namespace
	position uint64
	images   []image
}

// Snapshot takes a snapshot now, while changes go on. Segments that have not changed since the last one keep their images.
func (s *Store) Snapshot(ctx context.Context) error {
	s.snapshots.Lock()
	defer s.snapshots.Unlock()
	began := time.Now()
	s.number++ // also where it fails: the disk may name that file all the same
	t := &snapshot{store: s, file: imagesFile{path: s.imagesPath(s.number), number: s.number}, position: s.journal.End(), used: map[uint64]bool{}}
	if err := t.take(ctx); err != nil {
		return fmt.Errorf("snapshot: %w", full(err))
	}
	for _, e := range t.done {
		e.n.mu.Lock()
		e.n.saved.Position, e.n.saved.Images = e.position, e.images
		e.n.mu.Unlock()
	}
	clear(s.spoiled)
	s.mu.Lock()
	s.taken = t.position
	s.mu.Unlock()
	s.sweepImages(t.used)
	s.log.Debug("snapshot taken", zap.Int("states", len(t.done)), zap.Int64("bytes", t.file.size), zap.Duration("took", time.Since(began)))
	return s.journal.Truncate(t.position)
}

// take writes images and manifest.
func (t *snapshot) take(ctx context.Context) (err error) {
	if t.list, err = newManifest(t.store.config.Dir); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, t.list.discard()) }()
	if err := errors.Join(t.write(ctx), t.file.close()); err != nil {
		return errors.Join(err, t.file.remove())
	}
	return t.list.place()
}

// write makes all durable, beside what counts so far.
func (t *snapshot) write(ctx context.Context) error {
	all := t.store.all()
	t.choose(all)
	for _, n := range all {
		if err := t.save(ctx, n); err != nil {
			return err
		}
	}
	// The manifest says where the journal goes on: a machine that fails may not lose what is before that.
	if err := errors.Join(t.file.sync(), t.store.journal.Sync(ctx, t.store.journal.End())); err != nil {
		return err
	}
	return t.list.end(manifest{Version: layoutVersion, Position: t.position, Number: t.file.number})
}

// choose says which files are not worth keeping: damaged ones, those that are for the most part of no more use, and the smallest of too many.
func (t *snapshot) choose(all []*namespace) {
	t.spoiled = t.store.spoiled
	live := map[uint64]int64{}
	for _, n := range all {
		n.mu.Lock()
		if n.fault == nil {
			for _, i := range n.saved.Images {
				live[i.File] += i.Length
			}
		}
		n.mu.Unlock()
	}
	var files []uint64
	for number, bytes := range live {
		if info, err := os.Stat(t.store.imagesPath(number)); err != nil || 2*bytes < info.Size() {
			t.spoiled[number] = true
		} else {
			files = append(files, number)
		}
	}
	slices.SortFunc(files, func(a, b uint64) int { return int(live[b] - live[a]) })
	for _, number := range files[min(len(files), mostFiles-1):] { // and the new one
		t.spoiled[number] = true
	}
}

// add puts a namespace into the manifest.
func (t *snapshot) add(one *saved) error {
	t.position = min(t.position, one.Position)
	for _, i := range one.Images {
		t.used[i.File] = true
	}
	return t.list.add(one)
}

// save adds a namespace, with new images of what has changed.
func (t *snapshot) save(ctx context.Context, n *namespace) error {
	// What the journal has before the snapshot's position must be in what is read: a change that is being made now ends first.
	if err := n.settle(ctx, t.store); err != nil {
		return err
	}
	one, gone, fault := n.saved, n.gone, n.fault
	one.Changes = slices.Clone(n.saved.Changes)
	before, changed := one.Position, uint64(0)
	one.Position = t.store.journal.End() // nothing of the namespace is under way: mu is held
	if fault == nil {
		changed = n.table.Position()
	}
	n.mu.Unlock()
	switch {
	case gone, one.Session == 0 && one.Mark == nil:
		return nil
	case one.Damaged != "": // what there is stays as it is
		return t.add(&one)
	case fault != nil:
		return t.again(&one, before)
	case changed > before, len(one.Images) == 0, // what was adopted has keys that the journal never had
		slices.ContainsFunc(one.Images, func(i image) bool { return t.spoiled[i.File] }):
		images, err := t.images(ctx, n, one.Images, before)
		switch {
		case errors.Is(err, errGone):
			return nil
		case errors.Is(err, errDamaged):
			return t.again(&one, before)
		case err != nil:
			return err
		}
		one.Images = images
	}
	t.done = append(t.done, entry{n, one.Position, one.Images})
	return t.add(&one)
}

// again adds what the last snapshot has of a namespace that cannot be read now. The journal behind that stays too.
func (t *snapshot) again(one *saved, before uint64) error {
	if t.last == nil {
		t.last = map[uint64]*saved{}
		if _, _, err := t.store.readManifest(func(one *saved) { t.last[one.ID] = one }); err != nil {
			return err
		}
	}
	if last := t.last[one.ID]; last != nil {
		return t.add(last)
	}
	return t.add(&saved{ID: one.ID, Position: before, Def: one.Def, Used: one.Used})
}

var (
	errGone    = errors.New("removed meanwhile")
	errDamaged = errors.New("damaged in memory")
)

// images gives where the images of a namespace's segments are: old ones of those that have not changed since the position before, and new ones. The
// namespace is locked for one segment at a time.
func (t *snapshot) images(ctx context.Context, n *namespace, old []image, before uint64) ([]image, error) {
	kept := make(map[part]image, len(old))
	for _, i := range old {
		if !t.spoiled[i.File] {
			kept[i.part] = i
		}
	}
	var images []image
	var next table.Image
	for {
		same, ok, err := t.look(n, &next, kept, before)
		switch {
		case err != nil:
			return nil, err
		case same != image{}:
			images = append(images, same)
		case ok:
			if _, err := table.CheckImage(next.Bytes); err != nil { // memory was damaged: on the disk there is a whole one
				n.mu.Lock()
				n.spoil(t.store, err)
				n.mu.Unlock()
				return nil, errDamaged
			}
			written, err := t.file.add(part{next.Prefix, next.Depth}, next.Bytes)
			if err != nil {
				return nil, err
			}
			images = append(images, written)
		}
		if next.Next == 0 || ctx.Err() != nil {
			return images, ctx.Err()
		}
	}
}

// look goes on to the segment behind the last one, which has an old image that is the same, or of which it makes one.
func (t *snapshot) look(n *namespace, at *table.Image, kept map[part]image, before uint64) (same image, ok bool, err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.gone {
		return same, false, errGone
	}
	if n.fault == nil {
		var s table.Segment
		if s, ok = n.table.Segment(at.Next); ok && s.Position <= before {
			same = kept[part{s.Prefix, s.Depth}]
		}
		if same != (image{}) {
			at.Segment = s
			return same, true, nil
		}
		if *at, ok, err = n.table.Image(at.Bytes[:0], at.Next); err == nil {
			return same, ok, nil
		}
		n.spoil(t.store, err)
	}
	return same, false, errDamaged
}
