// SPDX-License-Identifier: Apache-2.0

// This file mirrors the buffers to the site's standby gateways, and makes a standby's mirrors its own buffers.

package border

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/internal/mirror"
	"github.com/gust-stream/gust/internal/disk/regularfile"
)

// MirrorKind identifies buffers among the logs that a site's gateways mirror. The name of a buffer is its path below the gateway's
// directory, which consists of the topology's id, the version of the routes and the channel.
const MirrorKind = "buffer"

// Mirrors returns a standby's store for the mirrors of buffers. root holds the Config.Dir of each topology.
func Mirrors(root string, log *zap.Logger) *mirror.Logs {
	return mirror.NewLogs(mirror.LogsConfig{
		Kind: MirrorKind, Root: root, NoteFile: markFile, LazyNote: true, Log: log,
		CheckName: checkBufferName,
		Install:   func(dir, name string) error { return installBuffer(root, dir, name) },
	})
}

func checkBufferName(name string) error {
	if !fs.ValidPath(name) || strings.Count(name, "/") != 2 || name[0] == '.' {
		return fmt.Errorf("%.200q is not the name of a buffer", name)
	}
	return nil
}

// installBuffer turns the mirror in dir into the buffer with the given name, when a standby gateway becomes active. A buffer that is left
// there from this gateway's last active period gets a made-up routing version, so that its tuples are re-routed.
func installBuffer(root, dir, name string) error {
	path := filepath.Join(root, name)
	if _, err := os.Lstat(path); err == nil {
		if err := moveBuffer(root, path, filepath.Join(filepath.Dir(path)+"."+rand.Text(), filepath.Base(path))); err != nil {
			return err
		}
	}
	return moveBuffer(root, dir, path)
}

func moveBuffer(root, from, to string) error {
	version := filepath.Dir(to)
	if err := os.MkdirAll(version, 0o700); err != nil {
		return err
	}
	if err := errors.Join(regularfile.SyncDir(filepath.Dir(version)), regularfile.SyncDir(root)); err != nil {
		return err
	}
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return errors.Join(regularfile.SyncDir(version), regularfile.SyncDir(filepath.Dir(from)))
}

// startMirror begins to copy a buffer that has just been opened in dir to the standby gateways in set, which may be nil.
func (b *buffer) startMirror(set *mirror.Set, name, dir string) (err error) {
	b.mirror, err = set.AddLog(mirror.Log{
		Kind: MirrorKind, Name: name, Dir: dir, Journal: b.journal, FileSize: bufferFile,
		Start: b.markable,
		Note:  func() []byte { return encodeMark(b.markable()) },
	})
	return err
}

// SkipTaken runs on a formerly active gateway, and releases the batches that its successor already has from its mirrors, so that HandOver
// does not repeat them. dir is the Config.Dir of a Border that is not running.
func SkipTaken(ctx context.Context, dir string, taken []mirror.Taken, log *zap.Logger) error {
	return fs.WalkDir(os.DirFS(dir), ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || filepath.Dir(path) == "." || !entry.IsDir() {
			return err
		}
		if filepath.Dir(path) == trashDir {
			return fs.SkipDir
		}
		id := mirror.LogID(filepath.Join(dir, path))
		i := slices.IndexFunc(taken, func(t mirror.Taken) bool { return t.ID == id })
		if i < 0 || id == "" {
			return fs.SkipDir
		}
		b, err := openBuffer(ctx, filepath.Join(dir, path), log)
		if err != nil {
			return err
		}
		if err := errors.Join(b.release(min(taken[i].End, b.journal.End())), b.close(ctx)); err != nil {
			return err
		}
		return fs.SkipDir
	})
}
