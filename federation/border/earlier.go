// SPDX-License-Identifier: Apache-2.0

// This file takes over the tuples that were buffered for earlier versions of the topology.
//
// Their buffers lie beside Config.Dir, under the ids of the earlier versions. They are drained with the steps of reroute.go, and each tuple
// is translated on the way: it gets the numbers that its tasks and its stream have now. A tuple that fits no input of this version is a
// leftover. It moves unchanged to a buffer of its own version that stays open, so that it is mirrored, and the next version tries again.

package border

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/format/javahash"
	"github.com/gust-stream/gust/messaging/kryo"
	"github.com/gust-stream/gust/stateapi/journal"
)

// earlierVersion translates the tuples of one earlier version. Only the goroutine of Border.open calls its methods.
type earlierVersion struct {
	*Border
	wiring  multisite.Wiring
	hops    map[[3]uint64]*hop // cached translations, keyed by an old tuple's task, source task and stream; nil marks a leftover
	decoder kryo.Decoder
	// leftovers is the buffer for the tuples that fit no input of the current version. It is nil until the first leftover.
	leftovers *buffer

	// drained is set once the version's buffers have been read, and kept is the size of its leftovers in bytes. Both go into
	// multisite.Flow.Earlier, and Border.queuesMu guards them.
	drained bool
	kept    int64
}

// hop says how to translate the tuples that an earlier version buffered for one task, source task and stream. It has the input (edge) and
// the task ids that these tuples get in the current version. If regroup is set, each tuple's key fields choose its receiving task instead.
type hop struct {
	edge         multisite.Edge
	task, source uint64
	regroup      bool
	// regions has the regions that the receiving bolt had in the earlier version, to which an old tuple's region number refers.
	regions []string
}

func earlierVersionsOf(b *Border) (all []*earlierVersion) {
	if s := b.cfg.Span.Succession; s != nil {
		for _, w := range s.Earlier {
			all = append(all, &earlierVersion{Border: b, wiring: w, hops: map[[3]uint64]*hop{}})
		}
	}
	return all
}

// earlierWithID returns the earlier version with a topology id, or nil.
func (b *Border) earlierWithID(id string) *earlierVersion {
	if i := slices.IndexFunc(b.earlier, func(v *earlierVersion) bool { return v.wiring.ID == id }); i >= 0 {
		return b.earlier[i]
	}
	return nil
}

// leftoversName returns the path of the leftovers below the gateway's directory. The path depends on the current version's id, so that each
// later version tries to translate the leftovers again.
func (v *earlierVersion) leftoversName() string {
	return filepath.Join(v.wiring.ID, fmt.Sprintf("leftovers-%08x", crc32.ChecksumIEEE([]byte(v.cfg.Span.ID))), "all")
}

// takeOverEarlier moves the tuples that earlier versions have buffered into the current version's channels. A buffer that cannot be read
// stays on the disk, and does not stop the current version.
func (b *Border) takeOverEarlier(ctx context.Context) error {
	for _, v := range b.earlier {
		err := v.drainAll(ctx)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			b.log.Error("cannot take over the buffers of an earlier version; they stay, and are read again when the gateway restarts",
				zap.String("earlier_id", v.wiring.ID), zap.Error(err))
		}
		b.queuesMu.Lock()
		v.drained = err == nil
		if err != nil {
			v.kept++ // Count the unreadable buffer as a leftover, so that it is reported.
		}
		b.queuesMu.Unlock()
	}
	return nil
}

func (v *earlierVersion) drainAll(ctx context.Context) error {
	root := filepath.Dir(v.cfg.Dir)
	dir := filepath.Join(root, v.wiring.ID)
	if _, err := os.Lstat(dir); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err := os.RemoveAll(filepath.Join(dir, trashDir)); err != nil {
		return err
	}
	err := fs.WalkDir(os.DirFS(dir), ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || filepath.Dir(path) == "." || !entry.IsDir() {
			return err
		}
		if filepath.Join(v.wiring.ID, path) == v.leftoversName() {
			err = v.openLeftovers(ctx)
		} else {
			err = v.rerouteBuffer(ctx, filepath.Join(dir, path), v)
		}
		if err != nil {
			return fmt.Errorf("take over buffer %s: %w", filepath.Join(dir, path), err)
		}
		return fs.SkipDir
	})
	_ = os.Remove(dir) // The earlier version's directory is removed only if no buffer is left in it.
	return err
}

func (v *earlierVersion) openLeftovers(ctx context.Context) error {
	if v.leftovers != nil {
		return nil
	}
	dir := filepath.Join(filepath.Dir(v.cfg.Dir), v.leftoversName())
	opened, err := openBuffer(ctx, dir, v.log)
	if err != nil {
		return err
	}
	if err := opened.startMirror(v.cfg.Mirrors, v.leftoversName(), dir); err != nil {
		return errors.Join(err, opened.close(ctx))
	}
	v.leftovers = opened
	v.countLeftovers()
	return nil
}

func (v *earlierVersion) countLeftovers() {
	start, end := v.leftovers.extent()
	v.queuesMu.Lock()
	defer v.queuesMu.Unlock()
	v.kept = int64(end - start)
}

// keep appends batches to the buffer of leftovers, and returns when they are synced and mirrored.
func (v *earlierVersion) keep(ctx context.Context, batches [][]byte) error {
	if len(batches) == 0 {
		return nil
	}
	if err := v.openLeftovers(ctx); err != nil {
		return err
	}
	defer v.countLeftovers()
	for _, batch := range batches {
		if err := v.leftovers.add(batch); err != nil {
			return err
		}
	}
	if err := v.leftovers.sync(ctx); err != nil {
		return err
	}
	return v.leftovers.mirror.Await(ctx)
}

// translating wraps take, the function that receives the batches of an old buffer, for the batches of an earlier version. The wrapper gives
// their tuples the current task and stream ids before it calls take, and stores the leftovers. If v is nil, the batches belong to the
// current version, and take is returned unchanged.
func (v *earlierVersion) translating(take takeFunc) takeFunc {
	if v == nil {
		return take
	}
	return func(ctx context.Context, batches []journal.Record) (int, error) {
		translated := slices.Clone(batches)
		var leftovers [][]byte
		for i := range batches {
			fitting, rest, err := v.translateBatch(batches[i].Body)
			if err != nil {
				return 0, err
			}
			translated[i].Body = fitting
			if rest != nil {
				leftovers = append(leftovers, rest)
			}
		}
		if err := v.keep(ctx, leftovers); err != nil {
			return 0, err
		}
		return take(ctx, translated)
	}
}

func (v *earlierVersion) translateBatch(batch []byte) (fitting, leftovers []byte, err error) {
	at, rest := cutStamp(batch)
	for len(rest) > 0 {
		var old wireTuple
		if rest, err = old.fromBatch(rest); err != nil {
			return nil, nil, err
		}
		switch next, fits := v.translate(old); {
		case !fits:
			leftovers = old.appendToBatch(leftovers)
		case next.task != 0:
			fitting = next.appendToBatch(fitting)
		}
	}
	return withStamp(at, fitting), leftovers, nil
}

// translate returns an earlier version's tuple with the task and stream ids of the current version. fits is false for a leftover, and the
// task is 0 for a broadcast's copy that no region needs any more. The tuple's values are decoded only if its keys must choose a new task,
// or if the Kryo settings have changed. The gateway cannot decode a value of the user's own class, so in these two cases that value makes
// the tuple a leftover.
func (v *earlierVersion) translate(old wireTuple) (next wireTuple, fits bool) {
	key := [3]uint64{old.task, old.source, old.stream}
	h, known := v.hops[key]
	if !known {
		h = v.findHop(old)
		v.hops[key] = h
	}
	if h == nil {
		return next, false
	}
	region, kept := h.regionIn(v.tasks, old.region, v.cfg.Site)
	if !kept {
		return next, true
	}
	next = wireTuple{task: h.task, source: h.source, stream: h.edge.StreamID, values: old.values, untracked: old.untracked, region: region}
	var keys []any
	if h.regroup && len(h.edge.Keys) > 0 || v.wiring.Kryo != v.cfg.Span.Succession.Current.Kryo {
		v.decoder.Reset(old.values)
		values, err := v.decoder.Values()
		if err != nil || slices.ContainsFunc(h.edge.Keys, func(i int) bool { return i >= len(values) }) {
			return next, false
		}
		for _, i := range h.edge.Keys {
			keys = append(keys, values[i])
		}
	}
	if h.regroup {
		next.task = uint64(h.edge.To.First) // A fields grouping without fields is the global grouping, which uses the first task.
		if len(keys) > 0 {
			next.task += uint64(javahash.Index(keys, h.edge.To.Tasks()))
		}
	}
	_, err := v.tasks.channelOf(&next, v.cfg.Site)
	return next, err == nil
}

// findHop returns the current task ids and stream for a tuple of an earlier version. It returns nil if the current version has no matching
// input, or if this site has never run a task of the emitting component.
func (v *earlierVersion) findHop(old wireTuple) *hop {
	i := slices.IndexFunc(v.wiring.Edges, func(e multisite.Edge) bool {
		return e.To.Has(old.task) && e.From.Has(old.source) && e.StreamID == old.stream
	})
	if i < 0 {
		return nil
	}
	was := v.wiring.Edges[i]
	edge, regroup, err := v.cfg.Span.Succession.Current.Continuation(was)
	if err != nil || int(max(edge.From.Last, edge.To.Last)) >= len(v.tasks.all) {
		return nil
	}
	task := edge.To.First + (int32(old.task)-was.To.First)%edge.To.Tasks()
	for step := range edge.From.Tasks() {
		source := uint64(edge.From.First + (int32(old.source)-was.From.First+step)%edge.From.Tasks())
		if v.tasks.runsOrRanIn(v.cfg.Site, source) {
			return &hop{edge: edge, task: uint64(task), source: source, regroup: regroup, regions: was.Regions}
		}
	}
	return nil
}

// addEarlier fills in Flow.Earlier with the earlier versions whose tuples may still be buffered. It does so only in the site's flow to
// itself.
func (b *Border) addEarlier(f *multisite.Flow) {
	if f.Site != b.cfg.Site {
		return
	}
	b.queuesMu.Lock()
	defer b.queuesMu.Unlock()
	for _, v := range b.earlier {
		if v.drained && v.kept == 0 && !slices.ContainsFunc(b.stranded, func(s stranded) bool { return s.version == v }) {
			continue
		}
		if f.Earlier == nil {
			f.Earlier = map[string]int64{}
		}
		f.Earlier[v.wiring.ID] = v.kept
	}
}

// closeLeftovers closes the buffers of leftovers. All other goroutines of the Border must have ended.
func (b *Border) closeLeftovers(ctx context.Context) (err error) {
	for _, v := range b.earlier {
		if v.leftovers != nil {
			err = errors.Join(err, v.leftovers.close(ctx))
		}
	}
	return err
}
