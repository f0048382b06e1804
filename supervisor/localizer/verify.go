// SPDX-License-Identifier: Apache-2.0

package localizer

// This file finds blobs that were damaged on disk after they had been localized, and has them fetched again.

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"math"
	"os"
	"slices"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/disk/regularfile"
)

// Repair checks the files of a topology that the slot holds, and fetches those again that are missing or damaged. Localize checks
// them only when no slot uses them yet, so this is for a slot whose worker keeps dying at its start.
func (l *Localizer) Repair(ctx context.Context, topologyID string, port int) error {
	var blobs []*blob
	l.mu.Lock()
	if h := l.holds[hold{topologyID, port}]; h != nil {
		blobs = slices.Collect(maps.Keys(h.blobs))
	}
	l.mu.Unlock()
	var errs []error
	for _, b := range blobs {
		errs = append(errs, l.repair(ctx, b, func() bool { return true }))
	}
	return errors.Join(errs...)
}

// repair verifies a blob and downloads it again if it is damaged. It does nothing unless wanted, which it calls under
// the blob's lock, returns true.
func (l *Localizer) repair(ctx context.Context, b *blob, wanted func() bool) error {
	if err := b.acquire(ctx); err != nil {
		return err
	}
	defer b.release()
	if !wanted() {
		return nil
	}
	b.trusted, b.lost = false, false
	if version, ok := b.place.version(); ok && l.intact(ctx, b, version) {
		return nil
	}
	s, err := l.fetch(ctx, b)
	if err == nil {
		err = l.commit(b, s)
	}
	b.lost = err != nil
	return err
}

// watch repairs a blob in use that has lost a file. A worker does not always die of that: a Go worker restarts its children.
func (l *Localizer) watch(ctx context.Context, b *blob) error {
	return l.repair(ctx, b, func() bool { return b.lost || b.trusted && b.place.suspect() })
}

// hasContent reports whether path is there and not empty.
func hasContent(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Size() > 0
}

// intact reports whether the content on disk is that of its version. The caller holds the blob's lock.
func (l *Localizer) intact(ctx context.Context, b *blob, version int64) bool {
	if b.trusted {
		return true
	}
	log := l.log.With(zap.String("key", b.key))
	if err := b.place.verify(ctx, expected{version: version, isChecksum: l.cfg.isChecksum(version)}, log); err != nil {
		log.Warn("blob is damaged on disk, fetching it again", zap.Error(err))
		return false
	}
	b.trusted = true
	return true
}

// isChecksum reports whether a version is the CRC32C of the blob's content.
func (c Config) isChecksum(version int64) bool {
	return !c.NoChecksums && version >= 0 && version <= math.MaxUint32
}

// expected is what is known about a blob's content.
type expected struct {
	version    int64
	isChecksum bool
}

// check compares the file at path with the version, if that is a checksum.
func (e expected) check(path string) error {
	if !e.isChecksum {
		return nil
	}
	f, err := regularfile.Open(path)
	if err != nil {
		return err
	}
	defer f.Close() //nolint:errcheck // only read
	sum := crc32.New(crc32.MakeTable(crc32.Castagnoli))
	size, err := io.Copy(sum, f)
	if err == nil && int64(sum.Sum32()) != e.version {
		err = fmt.Errorf("%s has %d bytes with checksum %d, but its version says %d", path, size, sum.Sum32(), e.version)
	}
	return err
}
