// SPDX-License-Identifier: Apache-2.0

// This file tests exports with states that are given as records.

package backup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/internal/testbed"
)

// states holds the records of each task.
type states [][]relay.Record

// randomStates returns two states with images of the given size. An export does not look into them.
func randomStates(images, size int) states {
	s := make(states, 2)
	for task := range s {
		for i := range images {
			data := make([]byte, size)
			_, _ = rand.NewChaCha8([32]byte{byte(task), byte(i)}).Read(data)
			s[task] = append(s[task], relay.Record{Kind: relay.Image, Prefix: uint64(i) << 56, Depth: 8, Data: data})
		}
	}
	return s
}

// changed returns a copy in which every image has another byte somewhere.
func (s states) changed() states {
	next := make(states, len(s))
	for task := range s {
		for _, r := range s[task] {
			r.Data = bytes.Clone(r.Data)
			r.Data[rand.IntN(len(r.Data))]++
			next[task] = append(next[task], r)
		}
	}
	return next
}

func (s states) export(ctx context.Context, store Store, topology string, o ExportOptions) (Exported, error) {
	from := origin{Scope: relay.Scope{Topology: topology, Owner: "ann"}, Checkpointed: true, close: func(context.Context) {}}
	for task := range s {
		from.States = append(from.States, relay.CutState{
			Name: from.Scope.Name("count", int32(task)), Tasks: int32(len(s)), Shards: 32, Encoder: "bytes",
			Committed: new(int64(41)),
		})
	}
	from.read = func(_ context.Context, task int, yield func(relay.Record) error) (err error) {
		for i := 0; i < len(s[task]) && err == nil; i++ {
			err = yield(s[task][i])
		}
		return err
	}
	return export(ctx, store, o, func() (origin, error) { return from, nil })
}

func (s states) mustExport(t *testing.T, store Store, o ExportOptions) Exported {
	t.Helper()
	result, err := s.export(t.Context(), store, "words", o)
	noError(t, err)
	return result
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// read returns the states of an export, or of the newest if id is "".
func read(ctx context.Context, store Store, id string) (states, error) {
	catalog, err := ReadCatalog(ctx, store)
	if err != nil {
		return nil, err
	}
	m, err := catalog.Choose(id, "words")
	if err != nil {
		return nil, err
	}
	s, r := make(states, len(m.States)), &reader{store: store, manifest: m}
	for task := 0; task < len(s) && err == nil; task++ {
		err = r.each(ctx, &m.States[task], func(record relay.Record) error {
			record.Data = bytes.Clone(record.Data)
			s[task] = append(s[task], record)
			return nil
		})
	}
	return s, err
}

func expect(t *testing.T, store Store, id string, want states) {
	t.Helper()
	if got, err := read(t.Context(), store, id); err != nil || !cmp.Equal(got, want, cmp.Comparer(bytes.Equal)) {
		t.Fatalf("export %q has other states: %v", id, err)
	}
}

func listing(t *testing.T, store Store) map[string]int64 {
	t.Helper()
	files, err := store.List(t.Context())
	noError(t, err)
	delete(files, "lock")
	return files
}

// memory is a Store without a lock, like a bucket. Each write asks before, if that is set.
type memory struct {
	mu     sync.Mutex
	files  map[string][]byte
	before func(name string) error
}

func (m *memory) write(name string, data []byte) error {
	if m.before != nil {
		if err := m.before(name); err != nil {
			return err
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.files[name] = bytes.Clone(data); data == nil {
		delete(m.files, name)
	}
	return nil
}

func (m *memory) Put(_ context.Context, name string, data []byte) error { return m.write(name, data) }

func (m *memory) Delete(_ context.Context, name string) error { return m.write(name, nil) }
func (m *memory) String() string                              { return "memory" }

func (m *memory) ReadAt(_ context.Context, name string, dst []byte, offset int64) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if _, err := bytes.NewReader(m.files[name]).ReadAt(dst, offset); err != nil {
		return os.ErrNotExist
	}
	return nil
}

func (m *memory) List(context.Context) (map[string]int64, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	sizes := map[string]int64{}
	for name, data := range m.files {
		sizes[name] = int64(len(data))
	}
	return sizes, nil
}

func newMemory() *memory { return &memory{files: map[string][]byte{}} }

func TestExportsAreIncrementalAndSurvivePruning(t *testing.T) { testSeries(t, newMemory(), 16<<10) }

// testSeries makes more exports than an image can have deltas, and keeps three.
func testSeries(t *testing.T, store Store, size int) {
	t.Helper()
	s, o := randomStates(4, size), ExportOptions{Keep: 3}
	other, err := s.export(t.Context(), store, "other", o)
	noError(t, err)
	first, kept, full := s.mustExport(t, store, o), map[string]states{}, 0
	if same := s.mustExport(t, store, o); first.Base != "" || same.Base != first.ID || same.Added != 0 || same.Bytes != first.Bytes {
		t.Errorf("after %+v, an export without changes is %+v", first, same)
	}
	for range maxDeltas + 3 {
		s = s.changed()
		result := s.mustExport(t, store, o)
		if kept[result.ID] = s; result.Added > first.Added/4 {
			full++
		}
		for _, id := range result.Pruned {
			delete(kept, id)
		}
		for id, want := range kept {
			expect(t, store, id, want)
		}
	}
	expect(t, store, other.ID, randomStates(4, size))
	last := s.mustExport(t, store, ExportOptions{Keep: 1, Full: true})
	for name := range listing(t, store) {
		if !strings.HasPrefix(name, last.ID) && !strings.HasPrefix(name, other.ID) {
			t.Errorf("%s is left", name)
		}
	}
	if len(kept) != 3 || full != 1 {
		t.Errorf("%d exports were kept, and %d wrote much more than the changes", len(kept), full)
	}
}

// TestAKilledExportChangesNothing lets every write fail from the n-th on, which includes those of pruning and of cleaning up.
func TestAKilledExportChangesNothing(t *testing.T) {
	old := randomStates(2, 1000)
	next := old.changed()
	for n, done := int64(0), false; !done; n++ {
		store := newMemory()
		old.mustExport(t, store, ExportOptions{})
		var writes atomic.Int64
		store.before = func(string) error {
			if writes.Add(1) > n {
				return errors.New("killed")
			}
			return nil
		}
		result, err := next.export(t.Context(), store, "words", ExportOptions{Keep: 1, Full: n%2 == 0})
		if done, store.before = err == nil, nil; result.ID == "" {
			expect(t, store, "", old)
		} else {
			expect(t, store, "", next)
		}
		expect(t, store, next.mustExport(t, store, ExportOptions{Keep: 1}).ID, next)
	}
}

func TestAnExportWithoutRoomChangesNothing(t *testing.T) {
	dir := Dir(t.TempDir())
	testbed.SmallDisk(t, string(dir), "256k")
	small := randomStates(2, 1000)
	small.mustExport(t, dir, ExportOptions{})
	before := listing(t, dir)
	if _, err := randomStates(2, 100<<10).export(t.Context(), dir, "words", ExportOptions{Keep: 1}); !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("got %v", err)
	}
	if diff := cmp.Diff(before, listing(t, dir)); diff != "" {
		t.Error(diff)
	}
	leftover := partName(newID(time.Now(), ""), 1)
	for _, name := range []string{leftover, leftover + tmpSuffix, "notes.part"} {
		noError(t, os.WriteFile(filepath.Join(string(dir), name), []byte("x"), 0o600))
	}
	expect(t, dir, small.mustExport(t, dir, ExportOptions{}).ID, small)
	if after := listing(t, dir); after[leftover]+after[leftover+tmpSuffix] != 0 || after["notes.part"] == 0 {
		t.Errorf("after the next export, there are %v", after)
	}
}

func TestAnExportSurvivesAPowerCut(t *testing.T) {
	disk, s := testbed.NewPowerDisk(t), randomStates(2, 1000)
	dir := Dir(filepath.Join(disk.Dir, "new", "words"))
	id := s.mustExport(t, dir, ExportOptions{}).ID
	disk.Cut()
	disk.Reboot()
	expect(t, dir, id, s)
}

func TestAnExportNoticesThatItsBaseWasPruned(t *testing.T) {
	store, s := newMemory(), randomStates(2, 1000)
	s.mustExport(t, store, ExportOptions{})
	store.before = func(name string) error {
		if strings.HasSuffix(name, manifestSuffix) {
			store.before = nil
			s.mustExport(t, store, ExportOptions{Keep: 1, Full: true})
		}
		return nil
	}
	if _, err := s.changed().export(t.Context(), store, "words", ExportOptions{}); err == nil {
		t.Error("an export without its base has succeeded")
	}
	expect(t, store, "", s)
}

func TestDamagedAndNewerFiles(t *testing.T) {
	intact, s := newMemory(), randomStates(2, 1000)
	intact.files["README"] = []byte("not gust's")
	s.mustExport(t, intact, ExportOptions{})
	s = s.changed()
	newest := s.mustExport(t, intact, ExportOptions{})
	m, err := decodeManifest(intact.files[newest.ID+manifestSuffix])
	noError(t, err)
	faults := map[string]func([]byte) []byte{
		"flipped":   func(b []byte) []byte { return slices.Concat(b[:len(b)/2], []byte{b[len(b)/2] ^ 1}, b[len(b)/2+1:]) },
		"truncated": func(b []byte) []byte { return b[:len(b)/2] },
		"newer":     func(b []byte) []byte { return bytes.Replace(b, []byte(`"version":1`), []byte(`"version":3`), 1) },
	}
	for _, name := range append(slices.Collect(maps.Keys(m.Parts)), newest.ID+manifestSuffix) {
		for fault, apply := range faults {
			store, want, isManifest := &memory{files: maps.Clone(intact.files)}, ErrDamaged, strings.HasSuffix(name, manifestSuffix)
			if store.files[name] = apply(store.files[name]); fault == "newer" {
				if want = ErrNewer; !isManifest {
					continue
				}
			}
			if _, err := read(t.Context(), store, ""); !errors.Is(err, want) || !strings.Contains(fmt.Sprint(err), name) {
				t.Errorf("%s is %s, and reading gives %v", name, fault, err)
			}
			var warned atomic.Bool
			before := listing(t, store)
			result, err := s.export(t.Context(), store, "words", ExportOptions{Keep: 1, Warn: func(string) { warned.Store(true) }})
			expect(t, store, result.ID, s)
			maps.DeleteFunc(before, func(name string, _ int64) bool { return store.files[name] != nil })
			if !warned.Load() || (err != nil) != isManifest || isManifest && len(before) > 0 || store.files["README"] == nil {
				t.Errorf("%s is %s, and the next export deletes %v, warns (%t) and gives %v", name, fault, before, warned.Load(), err)
			}
		}
	}
}
