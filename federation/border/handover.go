// SPDX-License-Identifier: Apache-2.0

// This file moves buffered tuples from the disk of a standby gateway, which was active before, to the active gateway.
//
// The tuples have been acked, so the steps have the same order as in a re-routing (reroute.go): the standby frees a run of batches only
// after the active gateway has synced them in its own buffers. A crash of either gateway in between repeats the run. The tuples queue up
// behind the tuples that the active gateway has accepted meanwhile, so they arrive out of order. The batches that the active gateway has
// already taken over from its mirrors are released first (mirror.go).

package border

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/internal/mirror"
	"github.com/gust-stream/gust/stateapi/journal"
)

const (
	// handOverRun is roughly the number of bytes that HandOver passes on at once.
	handOverRun = 4 << 20
	// MaxHandOver is the greatest number of bytes that HandOver passes on at once.
	MaxHandOver = handOverRun + maxBatch
)

// HandOver empties the buffers of one topology on a formerly active gateway. It passes their batches to give, which sends them to the
// active gateway, and deletes them once give has succeeded. dir is the Config.Dir of a Border that is not running.
func HandOver(ctx context.Context, dir string, log *zap.Logger, give func(batches [][]byte) error) error {
	if err := os.RemoveAll(filepath.Join(dir, trashDir)); err != nil {
		return err
	}
	b := &Border{cfg: Config{Dir: dir}, log: log}
	take := func(_ context.Context, records []journal.Record) (int, error) {
		batches := make([][]byte, len(records))
		for i, r := range records {
			batches[i] = r.Body
		}
		if err := give(batches); err != nil {
			return 0, err
		}
		return len(records), nil
	}
	err := fs.WalkDir(os.DirFS(dir), ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || filepath.Dir(path) == "." || !entry.IsDir() {
			return err
		}
		if _, err := b.drain(ctx, filepath.Join(dir, path), handOverRun, take); err != nil {
			return fmt.Errorf("hand over buffer %s: %w", filepath.Join(dir, path), err)
		}
		return fs.SkipDir
	})
	_ = os.Remove(dir) // The topology's directory is removed only if no buffer is left in it.
	return err
}

// Buffers lists the paths of all buffers relative to root, which holds the Config.Dir of each topology. The paths also name the buffers'
// mirrors. It opens no buffer.
func Buffers(root string) (names []string, _ error) {
	err := fs.WalkDir(os.DirFS(root), ".", func(path string, entry fs.DirEntry, err error) error {
		switch {
		case path != "." && errors.Is(err, fs.ErrNotExist): // The directory was deleted during the walk.
			return nil
		case err != nil || !entry.IsDir():
			return err
		case path == mirror.LogsDir, path == "lost+found":
			return fs.SkipDir
		case checkBufferName(path) != nil:
			return nil //nolint:nilerr // The directory is no buffer, but may hold some.
		case filepath.Base(filepath.Dir(path)) != trashDir:
			names = append(names, path)
		}
		return fs.SkipDir
	})
	return names, err
}

// adoption asks the running Border to add the batches that a formerly active gateway has handed over to its buffers. The result is sent on
// done.
type adoption struct {
	batches []journal.Record
	version *earlierVersion // the earlier version that buffered the batches, or nil for the current version
	done    chan error
}

// Adopt adds batches that a formerly active gateway of this site has handed over (HandOver) to this Border's buffers, and returns when they
// are durable. It needs Config.Adopts.
func (b *Border) Adopt(ctx context.Context, batches [][]byte) error {
	return b.AdoptFrom(ctx, b.cfg.Span.ID, batches)
}

// AdoptFrom adds batches that a formerly active gateway has buffered under the topology id id to this Border's buffers, and returns when
// they are durable. The id must name the current version, or an earlier version in the record's Succession.
func (b *Border) AdoptFrom(ctx context.Context, id string, batches [][]byte) error {
	a := adoption{version: b.earlierWithID(id), done: make(chan error, 1)}
	if a.version == nil && id != b.cfg.Span.ID {
		return fmt.Errorf("topology %.200s is no version of %s", id, b.cfg.Span.ID)
	}
	for _, batch := range batches {
		if len(batch) > maxBatch {
			return fmt.Errorf("a batch of %d bytes exceeds the limit of %d", len(batch), maxBatch)
		}
		a.batches = append(a.batches, journal.Record{Body: batch})
	}
	select {
	case b.adoptions <- a:
		return <-a.done
	case <-b.ended:
		return errors.New("the topology's border is restarting")
	case <-ctx.Done():
		return ctx.Err()
	}
}

// serveAdoptions adds the batches that formerly active gateways hand over (Adopt) to the buffers. It runs until ctx ends, which must be
// Run's context.
func (b *Border) serveAdoptions(ctx context.Context) {
	for {
		select {
		case a := <-b.adoptions:
			_, err := a.version.translating(b.rerouteBatches)(ctx, a.batches)
			a.done <- err
		case <-ctx.Done():
			return
		}
	}
}
