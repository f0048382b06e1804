// SPDX-License-Identifier: Apache-2.0

package container

// This file rotates the files that hold the standard output and error of workers.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/disk/atomicfile"
	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/internal/telemetry/logfile"
	"github.com/gust-stream/gust/localstate"
)

const (
	outputName = "worker.log.out"
	errorName  = "worker.log.err"
)

// boundOutputs periodically rotates the output files of running workers, until ctx ends.
func (l *Launcher) boundOutputs(ctx context.Context) error {
	ticker := time.NewTicker(l.cfg.OutputEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
		for _, w := range l.running() {
			for _, name := range []string{outputName, errorName} {
				path := w.logPath(name)
				if err := w.user.Do(func() error { return rotate(path, l.cfg.OutputBytes, l.cfg.OutputKeep) }); err != nil {
					l.log.Warn("cannot limit the size of a worker's output file", zap.String("worker_id", w.id), zap.Error(err))
				}
			}
		}
	}
}

// rotate compresses a file that has reached limit bytes to <path>.1.gz, renumbers the older parts, and empties the file in place. It empties the
// file even if the content cannot be saved, as on a full disk, because the limit protects the machine. The error then says what was lost.
func rotate(path string, limit int64, keep int) error {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) || (err == nil && info.Size() < limit) {
		return nil
	}
	if err != nil {
		return err
	}
	path, err = filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}
	f, err := regularfile.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	err = keepPart(io.LimitReader(f, limit+maxExcess), path, keep)
	if err != nil {
		err = fmt.Errorf("keep the content of %s: %w", path, err)
	}
	return errors.Join(err, f.Truncate(0), f.Close())
}

// maxExcess bounds the bytes that are kept beyond the limit: a sparse file can reach any size instantly.
const maxExcess = 1 << 30

// keepPart compresses f into the newest old part of the file at path.
func keepPart(f io.Reader, path string, keep int) error {
	tmp := localstate.TempName(filepath.Dir(path), filepath.Base(path))
	if err := logfile.Compress(f, tmp, 0o600); err != nil {
		return err
	}
	if err := logfile.Shift(path, keep); err != nil {
		return errors.Join(err, os.Remove(tmp))
	}
	return atomicfile.Rename(tmp, logfile.Part(path, 1))
}
