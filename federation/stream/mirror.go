// SPDX-License-Identifier: Apache-2.0

// This file mirrors the streams to the site's standby gateways, and makes a standby's mirrors its own streams.
//
// A promoted mirror is served only if the ledger names it as in sync (ledger.go). Otherwise it counts as an outdated copy.

package stream

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/internal/mirror"
	"github.com/gust-stream/gust/federation/stream/query"
	"github.com/gust-stream/gust/internal/disk/regularfile"
)

// MirrorKind names streams between a site's gateways.
const MirrorKind = "stream"

// Mirrors returns a standby's store for the mirrors of streams. root is its Config.Dir.
func Mirrors(root string, log *zap.Logger) *mirror.Logs {
	return mirror.NewLogs(mirror.LogsConfig{
		Kind: MirrorKind, Root: root, NoteFile: termsFile, Log: log,
		CheckName: query.CheckName,
		Install:   func(dir, name string) error { return installStream(dir, filepath.Join(root, name), log) },
	})
}

func installStream(from, to string, log *zap.Logger) error {
	if _, err := os.Lstat(filepath.Join(from, termsFile)); errors.Is(err, fs.ErrNotExist) { // It was never in sync.
		return os.RemoveAll(from)
	}
	if err := setAside(to, log); err != nil {
		return err
	}
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return errors.Join(regularfile.SyncDir(filepath.Dir(to)), regularfile.SyncDir(filepath.Dir(from)))
}

// SetMirrors makes an elected Hub confirm changes only when the standbys have them. It must be called before Run.
func (h *Hub) SetMirrors(set *mirror.Set) { h.mirrors = set }

// open opens the stream in dir, and begins to mirror it.
func (h *Hub) open(ctx context.Context, dir string) *ownedStream {
	o := openOwned(ctx, h.cfg.Site, dir, h.log)
	if o.fault != nil {
		return o
	}
	var err error
	o.rowLog.mirror, err = h.mirrors.AddLog(mirror.Log{
		Kind: MirrorKind, Name: filepath.Base(dir), Dir: dir, Journal: o.rowLog.journal, FileSize: fileSize(o.terms.Definition),
		Start:  func() uint64 { return o.rowLog.seek(mark{}).position },
		Note:   func() []byte { return *o.stored.Load() },
		Record: h.recordMirrors,
	})
	if err != nil {
		o.fault = errors.Join(err, o.close(ctx))
	}
	return o
}

// recordMirrors returns when the ledger names the standbys that are in sync.
func (h *Hub) recordMirrors(ctx context.Context) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.streams == nil {
		return errHubStopped
	}
	return h.writeLedger(ctx)
}

// awaitMirrors returns when the standbys have the metadata of a stream, if that exists.
func (h *Hub) awaitMirrors(ctx context.Context, name string) error {
	h.mu.Lock()
	o := h.streams[name]
	h.mu.Unlock()
	if o == nil {
		return nil
	}
	return o.mirrored().Await(ctx)
}

// mirrored returns the stream's item, or nil if it is not mirrored.
func (o *ownedStream) mirrored() *mirror.Item {
	if o.rowLog == nil {
		return nil
	}
	return o.rowLog.mirror
}

// Gone reports whether the site certainly has no stream of that name.
func (h *Hub) Gone(name string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.streams != nil && h.streams[name] == nil
}
