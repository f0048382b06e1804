// SPDX-License-Identifier: Apache-2.0

package blobstore

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/testbed"
)

// crashed returns a store's directory after the worst possible machine crash, in which the journaled blobs have lost their own
// files.
func crashed(t *testing.T, dir string, lost ...string) string {
	t.Helper()
	journal, err := os.ReadFile(dir + journalSuffix)
	if err != nil {
		t.Fatal(err)
	}
	after := filepath.Join(t.TempDir(), "blobs")
	if err := os.CopyFS(after, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(after+journalSuffix, journal, 0o600); err != nil {
		t.Fatal(err)
	}
	s := New(after, zap.NewNop())
	for _, key := range lost {
		for _, prefix := range []string{dataPrefix, metaPrefix} {
			if err := os.RemoveAll(s.blobDir(prefix, key)); err != nil {
				t.Fatal(err)
			}
		}
	}
	return after
}

func put(t *testing.T, s *Store, pairs ...string) {
	t.Helper()
	var contents []Content
	for i := 0; i < len(pairs); i += 2 {
		contents = append(contents, Content{Key: pairs[i], Data: []byte(pairs[i+1])})
	}
	if err := s.Put(t.Context(), contents...); err != nil {
		t.Fatal(err)
	}
}

func TestJournalBringsBackWhatWasPut(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "blobs")
	s := open(t, dir)
	put(t, s, "a", "first", "b", "second")
	put(t, s, "c", "third")
	if err := s.Delete("b"); err != nil {
		t.Fatal(err)
	}
	after := open(t, crashed(t, dir, "a", "c"))
	if diff := cmp.Diff([]string{"a", "c"}, after.Keys()); diff != "" {
		t.Fatal(diff)
	}
	if got := read(t, after, "a") + " " + read(t, after, "c"); got != "first third" {
		t.Fatalf("after the crash: %q", got)
	}
	again := open(t, after.dir) // the journal was reset, so nothing is replayed twice
	if diff := cmp.Diff([]string{"a", "c"}, again.Keys()); diff != "" {
		t.Fatal(diff)
	}
}

func TestJournalDoesNotUndoLaterChanges(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*testing.T, *Store){
		"Updated": func(t *testing.T, s *Store) {
			t.Helper()
			u, err := s.Update("a")
			if err != nil {
				t.Fatal(err)
			}
			fmt.Fprint(u, "newer")
			if err := u.Commit(); err != nil {
				t.Fatal(err)
			}
		},
		"DeletedAndUploaded": func(t *testing.T, s *Store) {
			t.Helper()
			if err := s.Delete("a"); err != nil {
				t.Fatal(err)
			}
			u, err := s.Create(t.Context(), "a", nil)
			if err != nil {
				t.Fatal(err)
			}
			fmt.Fprint(u, "newer")
			if err := u.Commit(); err != nil {
				t.Fatal(err)
			}
		},
		"DeletedAndPutLarge": func(t *testing.T, s *Store) {
			t.Helper()
			if err := s.Delete("a"); err != nil {
				t.Fatal(err)
			}
			large := append([]byte("newer"), make([]byte, maxRecord)...)
			if err := s.Put(t.Context(), Content{Key: "a", Data: large}); err != nil {
				t.Fatal(err)
			}
		},
		"DeletedAndPut": func(t *testing.T, s *Store) {
			t.Helper()
			if err := s.Delete("a"); err != nil {
				t.Fatal(err)
			}
			put(t, s, "a", "newer")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := filepath.Join(t.TempDir(), "blobs")
			s := open(t, dir)
			put(t, s, "a", "older")
			change(t, s)
			after := open(t, crashed(t, dir))
			content, err := after.Read("a", maxRecord*2)
			if err != nil || !bytes.HasPrefix(content, []byte("newer")) {
				t.Fatalf("after the crash: %.10q, %v", content, err)
			}
		})
	}
}

func TestJournalCutAtEveryByte(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "blobs")
	s := open(t, dir)
	put(t, s, "a", "first")
	whole := s.journal.size
	put(t, s, "b", "second")
	text, err := os.ReadFile(dir + journalSuffix)
	if err != nil {
		t.Fatal(err)
	}
	for size := whole; size < int64(len(text)); size++ {
		after := crashed(t, dir, "a", "b")
		if err := os.Truncate(after+journalSuffix, size); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff([]string{"a"}, open(t, after).Keys()); diff != "" {
			t.Fatalf("cut at byte %d: %s", size, diff)
		}
	}
}

func TestDamagedJournalLosesNothing(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "blobs")
	s := open(t, dir)
	put(t, s, "a", "first")
	put(t, s, "b", "second")
	for name, at := range map[string]int{"Head": 3, "Record": len(journalHead) + recordHead + 2} {
		after := crashed(t, dir, "b")
		scribble(t, after+journalSuffix, at, 0xee)
		if s := open(t, after); read(t, s, "a") != "first" || read(t, s, "b") != "second" {
			t.Errorf("%s: a blob has changed", name)
		}
	}
}

func TestNewerJournalIsRefused(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "blobs")
	open(t, dir)
	scribble(t, dir+journalSuffix, len(journalName), '2')
	if err := New(dir, zap.NewNop()).Load(); err == nil || !strings.Contains(err.Error(), dir+journalSuffix+" is not a journal of this version") {
		t.Errorf("Load = %v", err)
	}
}

func TestJournalBeginsAgain(t *testing.T) {
	t.Parallel()
	s := open(t, filepath.Join(t.TempDir(), "blobs"))
	content := strings.Repeat("x", maxRecord-1000)
	for i := range 11 {
		put(t, s, strconv.Itoa(i), content)
		if s.journal.size > maxJournal+maxRecord {
			t.Fatalf("journal of %d bytes", s.journal.size)
		}
	}
	testbed.Must(t, s.Trim())
	if s.journal.size != int64(len(journalHead)) {
		t.Fatalf("trimmed journal of %d bytes", s.journal.size)
	}
	if got := len(open(t, s.dir).Keys()); got != 11 {
		t.Fatalf("%d keys", got)
	}
}
