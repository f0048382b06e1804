// SPDX-License-Identifier: Apache-2.0

// This file holds the store's index, its reads and its removals.

package blobstore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/apache/thrift/lib/go/thrift"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/thrift/storm"
)

// These errors are returned wrapped, together with the key.
var (
	ErrNotFound = errors.New("no blob of this key")
	ErrExists   = errors.New("a blob of this key exists")
	ErrBadKey   = errors.New("not a key for a blob")
)

// Store is the directory of blobs. It is safe for use by many goroutines; two processes must not share one directory.
type Store struct {
	dir string
	log *zap.Logger

	mu    sync.RWMutex
	index map[string]*entry // guarded by mu; includes the reserved keys of unfinished uploads

	journal   journal
	backingUp sync.Mutex // held while backup copies are made, so that an older one never replaces a newer; taken before mu
}

// entry is what the store remembers of one blob.
type entry struct {
	ready bool // false while the first content is being written; guarded by Store.mu

	content  atomic.Pointer[digest] // nil until a blob from an earlier run has been read
	backedUp atomic.Bool            // its backup copies are made, or being made
}

// New returns a store for dir, which is Storm's <blobstore.dir or storm.local.dir>/blobs. It does not access the disk.
func New(dir string, log *zap.Logger) *Store {
	return &Store{dir: dir, log: log, index: map[string]*entry{}}
}

// Dir returns the directory that was given to New.
func (s *Store) Dir() string { return s.dir }

// Load creates the directory if necessary, cleans up after interrupted writes, builds the index and replays the journal.
func (s *Store) Load() error {
	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		return fmt.Errorf("open blob store: %w", err)
	}
	if err := s.scan(); err != nil {
		return fmt.Errorf("open blob store: %w", err)
	}
	if err := s.openJournal(); err != nil {
		return fmt.Errorf("open blob store: %w", err)
	}
	if err := s.sweepBackups(); err != nil {
		return fmt.Errorf("open blob store: %w", err)
	}
	return nil
}

// scan rebuilds the index from the directory and removes temporary files.
func (s *Store) scan() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.index)
	return filepath.WalkDir(s.dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		if strings.HasSuffix(path, tempSuffix) {
			return os.Remove(path)
		}
		key, isData := strings.CutPrefix(filepath.Base(filepath.Dir(path)), dataPrefix)
		if d.Name() == fileName && isData && CheckKey(key) == nil {
			s.index[key] = &entry{ready: true}
		}
		return nil
	})
}

// Keys returns the keys of all blobs, sorted.
func (s *Store) Keys() []string {
	s.mu.RLock()
	defer s.mu.RUnlock()
	keys := make([]string, 0, len(s.index))
	for key, e := range s.index {
		if e.ready {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}

// Has reports whether there is a blob of this key.
func (s *Store) Has(key string) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	e, ok := s.index[key]
	return ok && e.ready
}

// Blob is an open blob: its content, size in bytes and version. Later writes of the key do not change what it reads.
type Blob struct {
	*os.File
	Size    int64
	Version int64
}

// Open verifies a blob, repairs it if necessary, and opens it for reading. If it cannot be repaired, the error is ErrDamaged. The caller
// closes the blob.
func (s *Store) Open(key string) (*Blob, error) {
	if blob := s.openKnown(key); blob != nil {
		return blob, nil
	}
	s.mu.RLock()
	defer s.mu.RUnlock()
	e, err := s.find(key)
	if err != nil {
		return nil, err
	}
	file, err := s.openRepaired(dataPrefix, key)
	if err != nil {
		return nil, fmt.Errorf("open blob %q: %w", key, err)
	}
	content, err := digestOf(contentOf(file))
	if err == nil {
		err = s.checkSeal(key, file, int64(content.Sum))
	}
	if err != nil {
		_ = file.Close() // the earlier error matters more
		return nil, fmt.Errorf("open blob %q: %w", key, err)
	}
	e.content.Store(&content)
	return &Blob{File: file, Size: content.Size, Version: int64(content.Sum)}, nil
}

// openKnown opens a blob that matches its cached digest, without blocking writers while it reads. Otherwise it returns nil.
func (s *Store) openKnown(key string) *Blob {
	s.mu.RLock()
	e, err := s.find(key)
	s.mu.RUnlock()
	if err != nil {
		return nil
	}
	file, err := regularfile.Open(filepath.Join(s.blobDir(dataPrefix, key), fileName))
	if err != nil {
		return nil
	}
	if content := e.content.Load(); content != nil && content.fits(contentOf(file)) {
		return &Blob{File: file, Size: content.Size, Version: int64(content.Sum)}
	}
	_ = file.Close() // only read
	return nil
}

// Read returns the whole content of a blob; one above limit bytes is an error.
func (s *Store) Read(key string, limit int64) ([]byte, error) {
	blob, err := s.Open(key)
	if err != nil {
		return nil, err
	}
	defer func() { _ = blob.Close() }() // it was only read
	if blob.Size > limit {
		return nil, fmt.Errorf("read blob %q: %d bytes, more than %d", key, blob.Size, limit)
	}
	content := make([]byte, blob.Size)
	if _, err := io.ReadFull(blob, content); err != nil {
		return nil, fmt.Errorf("read blob %q: %w", key, err)
	}
	return content, nil
}

// Version returns the version of a blob. It reads the blob only if the version is not cached.
func (s *Store) Version(key string) (int64, error) {
	_, version, err := s.Stat(key)
	return version, err
}

// Stat is Version with the size in bytes.
func (s *Store) Stat(key string) (size, version int64, err error) {
	s.mu.RLock()
	e, err := s.find(key)
	s.mu.RUnlock()
	if err != nil {
		return 0, 0, err
	}
	if content := e.content.Load(); content != nil {
		return content.Size, int64(content.Sum), nil
	}
	blob, err := s.Open(key)
	if err != nil {
		return 0, 0, err
	}
	return blob.Size, blob.Version, blob.Close()
}

// Meta returns a blob's meta as it was set.
func (s *Store) Meta(ctx context.Context, key string) (*storm.SettableBlobMeta, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if _, err := s.find(key); err != nil {
		return nil, err
	}
	path := filepath.Join(s.blobDir(metaPrefix, key), fileName)
	data, err := s.readMeta(key)
	if err != nil {
		return nil, fmt.Errorf("read meta of blob %q: %w", key, err)
	}
	meta := storm.NewSettableBlobMeta()
	buffer := &thrift.TMemoryBuffer{Buffer: bytes.NewBuffer(data)}
	if err := meta.Read(ctx, thrift.NewTBinaryProtocolConf(buffer, nil)); err != nil {
		return nil, fmt.Errorf("read meta of blob %q from %s: %w", key, path, err)
	}
	return meta, nil
}

// Delete removes a blob. Readers that have it open are not affected.
func (s *Store) Delete(key string) error {
	s.journal.mu.Lock()
	defer s.journal.mu.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, err := s.find(key); err != nil {
		return err
	}
	if s.journal.keys[key] {
		if err := s.journal.append(encodeRecord(recordDelete, stored{key: key})); err != nil {
			return fmt.Errorf("delete blob %q: %w", key, err)
		}
	}
	if err := s.removeFiles(key); err != nil {
		return fmt.Errorf("delete blob %q: %w", key, err)
	}
	delete(s.index, key)
	return nil
}

func (s *Store) removeFiles(key string) error {
	for _, prefix := range []string{dataPrefix, metaPrefix} {
		dir := s.blobDir(prefix, key)
		if err := os.RemoveAll(dir); err != nil {
			return err
		}
		if err := regularfile.SyncDir(filepath.Dir(dir)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return s.removeBackups(key)
}

// find returns a key's entry; the caller holds mu.
func (s *Store) find(key string) (*entry, error) {
	if err := CheckKey(key); err != nil {
		return nil, err
	}
	e, ok := s.index[key]
	if !ok || !e.ready {
		return nil, fmt.Errorf("%w: %q", ErrNotFound, key)
	}
	return e, nil
}
