// SPDX-License-Identifier: Apache-2.0

// This file takes snapshots, which allow the journal to be truncated.

package shard

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/table"
)

// maxImageFiles limits the number of image files, not counting those that only damaged namespaces need.
const maxImageFiles = 32

// snapshot is a snapshot in progress.
type snapshot struct {
	store *Store
	list  *manifestWriter
	file  *imagesFile

	position   uint64            // the lowest position of any namespace; the journal is needed from here
	staleFiles map[uint64]bool   // image files whose live images must be written again
	used       map[uint64]bool   // image files that the new manifest refers to
	last       map[uint64]*saved // the previous manifest, read on demand by carryOver
	done       []entry
}

// entry is a namespace's position and images in the new snapshot.
type entry struct {
	n        *namespace
	position uint64
	images   []image
}

// Snapshot takes a snapshot while changes continue. Segments that have not changed since the previous snapshot
// keep their images. Concurrent calls coalesce: a call returns as soon as any snapshot that began after it has
// succeeded, so the recovery of many namespaces takes a few snapshots instead of one for each.
//
// The invariant is that the manifest on disk, its images and the journal from the manifest's position on
// reproduce every durable change. A namespace is locked for only one segment at a time, so an image may contain
// commits after the namespace's position. That is harmless, because replaying puts and deletes in their order
// gives the same result. The steps are:
//
//  1. Write the changed segments to a new image file, and the manifest and its backup copy under temporary
//     names. Sync the images, the journal and then the manifests. A crash or a full disk leaves the previous
//     snapshot in force, and the unused image file is removed later.
//  2. Rename the manifest, which puts the snapshot in force, and then its backup copy. After a crash between
//     the two, the restart uses the new manifest and takes another snapshot.
//  3. Delete the image files and journal files that are no longer needed. This comes last because the previous
//     snapshot depends on them. A crash leaves only surplus files.
func (s *Store) Snapshot(ctx context.Context) error {
	return s.snapshotAfter(ctx, s.snapshotsBegun.Load())
}

// snapshotAfter takes a snapshot, unless one with a number above earlier has succeeded.
func (s *Store) snapshotAfter(ctx context.Context, earlier uint64) error {
	s.snapshots.Lock()
	defer s.snapshots.Unlock()
	if s.succeeded > earlier {
		return nil
	}
	began, own := time.Now(), s.snapshotsBegun.Add(1)
	t := &snapshot{
		store:    s,
		file:     s.newImagesFile(),
		position: s.journal.End(),
		used:     map[uint64]bool{},
	}
	end := t.position // which a namespace that is carried over lowers, although another snapshot would not help it
	if err := t.take(ctx); err != nil {
		return fmt.Errorf("snapshot: %w", wrapNoRoom(err))
	}
	for _, e := range t.done {
		e.n.mu.Lock()
		if old := e.n.saved.Images; len(old) > 0 {
			s.retained.Delete(old[0].File) // The manifest now decides whether a staged state's file is needed.
		}
		e.n.saved.Position, e.n.saved.Images = e.position, e.images
		e.n.saved.Aside = nil
		e.n.adopted = nil
		e.n.mu.Unlock()
	}
	clear(s.staleFiles)
	s.succeeded = own
	s.mu.Lock()
	s.taken = end
	s.mu.Unlock()
	s.sweepImages(t.used)
	s.log.Debug("snapshot taken",
		zap.Int("states", len(t.done)), zap.Int64("bytes", t.file.size), zap.Duration("took", time.Since(began)))
	return s.journal.Truncate(t.position)
}

// take writes the images and the manifest, and puts them in force.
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

// write makes the new snapshot durable without replacing the previous one.
func (t *snapshot) write(ctx context.Context) error {
	all := t.store.all()
	t.choose(all)
	for _, n := range all {
		if err := t.save(ctx, n); err != nil {
			return err
		}
	}
	// The manifest names journal positions, so the journal must be durable up to them before the manifest is.
	// Otherwise a power loss could leave a journal that ends before the snapshot.
	if err := errors.Join(t.file.sync(), t.store.journal.Sync(ctx, t.store.journal.End())); err != nil {
		return err
	}
	return t.list.end(manifest{Version: layoutVersion, Position: t.position, Number: t.store.number.Load()})
}

// choose selects the image files to replace: those that are damaged or missing, those that are more than half
// garbage, and the smallest ones if there are too many.
func (t *snapshot) choose(all []*namespace) {
	t.staleFiles = t.store.staleFiles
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
			t.staleFiles[number] = true
		} else {
			files = append(files, number)
		}
	}
	slices.SortFunc(files, func(a, b uint64) int { return int(live[b] - live[a]) })
	for _, number := range files[min(len(files), maxImageFiles-1):] { // the new file counts too
		t.staleFiles[number] = true
	}
}

// add puts a namespace into the manifest.
func (t *snapshot) add(one *saved) error {
	t.position = min(t.position, one.journaledFrom())
	for _, i := range one.stored() {
		t.used[i.File] = true
	}
	return t.list.add(one)
}

// save adds a namespace to the snapshot, with new images of the segments that have changed.
func (t *snapshot) save(ctx context.Context, n *namespace) error {
	// The metadata must reflect every record before the namespace's position, so wait for a record that is
	// being journaled.
	if err := n.lockSettled(ctx, t.store); err != nil {
		return err
	}
	one, gone, fault := n.saved, n.gone, n.fault
	unsaved := n.unsaved()
	isLasting := n.hasLastingDamage()
	one.Changes = slices.Clone(n.saved.Changes)
	before, changed := one.Position, uint64(0)
	one.Position = t.store.journal.End() // with mu held, the namespace cannot begin to journal a record
	if fault == nil {
		changed = n.table.Position()
	}
	if n.savesBehind() {
		one = *n.adopted
		fault = nil
	}
	if n.load != nil {
		fault = errLoading
	}
	n.mu.Unlock()
	switch {
	case gone, one.Session == 0 && one.Mark == nil:
		return nil
	case one.Damaged != "": // keep the remaining images as they are
		return t.add(&one)
	case fault != nil:
		return t.carryOver(&one, before, unsaved, isLasting)
	case changed > before, len(one.Images) == 0, // an adopted namespace has keys that were never journaled
		slices.ContainsFunc(one.Images, func(i image) bool { return t.staleFiles[i.File] }):
		images, err := t.images(ctx, n, &one, before)
		switch {
		case errors.Is(err, errGone):
			return nil
		case errors.Is(err, errDamaged):
			return t.carryOver(&one, before, unsaved, false)
		case err != nil:
			return err
		}
		one.Images = images
	}
	one.Aside = nil
	t.done = append(t.done, entry{n, one.Position, one.Images})
	return t.add(&one)
}

// savesBehind reports whether a snapshot takes a table that lacks commits, because no earlier snapshot has the namespace. The entry
// then has the metadata and the position of the adoption, so a restart replays every later commit over the images. The caller holds mu.
func (n *namespace) savesBehind() bool { return n.unsaved() && n.starved() && n.table != nil }

// carryOver adds the previous snapshot's entry for a namespace that cannot be read now. The entry keeps its old
// position, so the journal after that position is kept too, unless the damage is lasting. It leaves out an unsaved
// namespace, of which the journal has only the latest changes.
func (t *snapshot) carryOver(one *saved, before uint64, unsaved, isLasting bool) (err error) {
	if t.last == nil {
		t.last = map[uint64]*saved{}
		if _, _, err := t.store.readManifest(func(one *saved) { t.last[one.ID] = one }); err != nil {
			return err
		}
	}
	last := t.last[one.ID]
	if last == nil && unsaved {
		t.position = min(t.position, before) // A later snapshot may still need the journal from here; see savesBehind.
		return nil
	}
	if last == nil {
		last = &saved{ID: one.ID, Position: before, Def: one.Def, Used: one.Used}
	}
	if isLasting {
		if last, err = t.setAside(*last, one.Position); err != nil {
			return err
		}
	}
	return t.add(last)
}

var (
	errGone    = errors.New("removed meanwhile")
	errDamaged = errors.New("damaged in memory")
)

// images returns the images of all segments of a namespace. It reuses the old image of a segment that has not
// changed since the position before, and writes a new one otherwise. It locks the namespace for one segment at
// a time.
func (t *snapshot) images(ctx context.Context, n *namespace, old *saved, before uint64) ([]image, error) {
	kept := make(map[part]image, len(old.Images))
	for _, i := range old.Images {
		if !t.staleFiles[i.File] {
			kept[i.part] = i
		}
	}
	var images []image
	var next table.Image
	for {
		same, ok, err := t.nextSegment(n, &next, kept, before)
		switch {
		case err != nil:
			return nil, err
		case same != image{}:
			images = append(images, same)
		case ok:
			if _, err := table.CheckImage(next.Bytes); err != nil { // do not replace a good image with damaged memory
				n.mu.Lock()
				n.markDamaged(t.store, err)
				n.mu.Unlock()
				return nil, errDamaged
			}
			written, err := t.file.add(part{next.Prefix, next.Depth}, next.Bytes)
			if err != nil {
				return nil, err
			}
			images = append(images, written)
			t.store.works.advance(old.Def.Name, stateapi.PhaseSaving, len(next.Bytes))
		}
		if next.Next == 0 || ctx.Err() != nil {
			return images, ctx.Err()
		}
	}
}

// nextSegment advances at to the next segment. It returns the old image as same if that is still current, and
// otherwise copies a new image into at. ok is false for a hash range without a segment.
func (t *snapshot) nextSegment(n *namespace, at *table.Image, kept map[part]image, before uint64) (same image, ok bool, err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.gone {
		return same, false, errGone
	}
	if n.fault == nil || n.savesBehind() {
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
		n.markDamaged(t.store, err)
	}
	return same, false, errDamaged
}
