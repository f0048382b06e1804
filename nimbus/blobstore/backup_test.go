// SPDX-License-Identifier: Apache-2.0

// This file damages blobs and their backup copies.

package blobstore

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/storm"
)

// scribble changes one byte of a file in place.
func scribble(t *testing.T, path string, at int, value byte) {
	t.Helper()
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	testbed.Must(t, err)
	_, err = file.WriteAt([]byte{value}, int64(at))
	testbed.Must(t, errors.Join(err, file.Close()))
}

// backedUp returns a store with the blob "a", which has backup copies and is no longer in the journal.
func backedUp(t *testing.T) (*Store, *storm.SettableBlobMeta) {
	t.Helper()
	s := open(t, filepath.Join(t.TempDir(), "blobs"))
	put(t, s, "a", "content")
	testbed.Must(t, s.MakeBackupCopies(t.Context()))
	meta := &storm.SettableBlobMeta{Acl: []*storm.AccessControl{{Type: storm.AccessControlType_OTHER, Access: 1}}}
	testbed.Must(t, s.SetMeta(t.Context(), "a", meta))
	testbed.Must(t, s.MakeBackupCopies(t.Context()))
	return s, meta
}

func TestEveryByteOfABlobIsRepaired(t *testing.T) {
	t.Parallel()
	s, meta := backedUp(t)
	for _, prefix := range []string{dataPrefix, metaPrefix} {
		path := filepath.Join(s.blobDir(prefix, "a"), fileName)
		whole, err := os.ReadFile(path)
		testbed.Must(t, err)
		for at := range whole {
			for _, damage := range []func(){
				func() { scribble(t, path, at, whole[at]^1) },
				func() { scribble(t, path, len(whole)+at, 1) },
				func() { testbed.Must(t, os.Truncate(path, int64(at))) },
			} {
				damage()
				if got, err := s.Meta(t.Context(), "a"); err != nil || !got.Equals(meta) || read(t, s, "a") != "content" {
					t.Fatalf("damage at %d of %s: meta is %v, %v", at, path, got, err)
				}
			}
		}
	}
}

func TestDamagedSpareHarmsNothingAndIsMadeAgain(t *testing.T) {
	t.Parallel()
	s, _ := backedUp(t)
	path, backup := filepath.Join(s.blobDir(dataPrefix, "a"), fileName), filepath.Join(s.dir+backupSuffix, "data_a")
	whole, err := os.ReadFile(backup)
	testbed.Must(t, err)
	for at := range whole {
		testbed.Must(t, os.WriteFile(backup, whole, 0o600))
		scribble(t, backup, at, whole[at]^1)
		if got := read(t, s, "a"); got != "content" {
			t.Fatalf("damage at %d of the spare: %q", at, got)
		}
	}
	scribble(t, path, 0, 'X')
	if _, err := s.Open("a"); !errors.Is(err, ErrDamaged) {
		t.Fatalf("both damaged: %v", err)
	}
	scribble(t, path, 0, 'c')
	testbed.Must(t, open(t, s.dir).MakeBackupCopies(t.Context()))
	scribble(t, path, 0, 'X')
	if version, err := open(t, s.dir).Version("a"); err != nil || version != crc("content") {
		t.Fatalf("Version = %x, %v", version, err)
	}
}

func TestSpareUndoesNoUpdateByStock(t *testing.T) {
	t.Parallel()
	s, _ := backedUp(t)
	path := filepath.Join(s.blobDir(dataPrefix, "a"), fileName)
	testbed.Must(t, os.WriteFile(path+tempSuffix, []byte("newer"), 0o600))
	testbed.Must(t, os.Rename(path+tempSuffix, path))
	if got := read(t, open(t, s.dir), "a"); got != "newer" {
		t.Fatalf("a = %q", got)
	}
}

func TestSparesGoWithTheirBlob(t *testing.T) {
	t.Parallel()
	s, _ := backedUp(t)
	put(t, s, "b", "removed by somebody else")
	s = open(t, s.dir)
	testbed.Must(t, s.MakeBackupCopies(t.Context()))
	testbed.Must(t, os.RemoveAll(s.blobDir(dataPrefix, "b")))
	testbed.Must(t, open(t, s.dir).Delete("a"))
	if left, err := os.ReadDir(s.dir + backupSuffix); err != nil || len(left) > 0 {
		t.Fatalf("left: %v, %v", left, err)
	}
}
