// SPDX-License-Identifier: Apache-2.0

// This file replaces the store's files with named pipes. Each must cause an error, and none may cause a hang.

package blobstore

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/thrift/storm"
)

func pipe(t *testing.T, path string) {
	t.Helper()
	if err := errors.Join(os.RemoveAll(path), syscall.Mkfifo(path, 0o600)); err != nil {
		t.Fatal(err)
	}
}

func wantPipe(t *testing.T, what, path string, err error) {
	t.Helper()
	if !errors.Is(err, regularfile.ErrNot) || !strings.Contains(err.Error(), path+" is a named pipe") {
		t.Errorf("%s: %v, want that %s is a named pipe", what, err, path)
	}
}

func TestPipesInPlaceOfFiles(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "blobs")
	put(t, open(t, dir), "a", "content")

	s := open(t, dir) // a new store has no cached digest
	data, meta := filepath.Join(s.blobDir(dataPrefix, "a"), fileName), filepath.Join(s.blobDir(metaPrefix, "a"), fileName)
	pipe(t, meta)
	_, err := s.Meta(t.Context(), "a")
	wantPipe(t, "Meta", meta, err)
	wantPipe(t, "SetMeta", meta, s.SetMeta(t.Context(), "a", &storm.SettableBlobMeta{}))
	pipe(t, data)
	_, err = s.Open("a")
	wantPipe(t, "Open", data, err)

	jar := filepath.Join(t.TempDir(), "jar")
	pipe(t, jar)
	wantPipe(t, "Put", jar, s.Put(t.Context(), Content{Key: "b", File: jar}))
	big := Content{Key: "c", Data: make([]byte, maxRecord)}
	wantPipe(t, "Put with a large one", jar, s.Put(t.Context(), Content{Key: "b", File: jar}, big))
	if s.Has("b") || s.Has("c") {
		t.Error("a blob of a failed Put is there")
	}

	pipe(t, dir+journalSuffix)
	wantPipe(t, "Load", dir+journalSuffix, New(dir, zap.NewNop()).Load())
}
