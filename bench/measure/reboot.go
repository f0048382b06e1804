// SPDX-License-Identifier: Apache-2.0

// This file measures how soon a large keyed state can be used after a reboot.

package measure

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/internal/sys/platform"
)

const rebootRow = "reboot-state"

func reboot() Group {
	row := report.Row{
		ID: rebootRow, Title: "from a state server's start after a reboot until a commit, beyond the time with 1 MB", Gust: rebootRow,
		Unit: report.Seconds, Factor: 3, Target: "at most 3 s",
	}
	return Group{ID: "reboot", Name: "a large state after a reboot", Rows: []report.Row{row}, Measure: measureReboot}
}

func measureReboot(ctx context.Context, r *Run) error {
	if r.Side == "stock" {
		return nil
	}
	return r.Lock.Hold(ctx, func() error {
		small, err := r.rebootWith(ctx, 1e6)
		if err != nil {
			return err
		}
		large, err := r.rebootWith(ctx, r.LargeBytes)
		if err != nil {
			return err
		}
		r.Samples.AddTime(rebootRow, large-small)
		r.note(rebootRow, "%.2f s with %d MB, and %.2f s with 1 MB", large.Seconds(), r.LargeBytes/1e6, small.Seconds())
		return nil
	})
}

// rebootWith fills a state, takes its server and all that is in memory away, and returns the time until the next commit.
func (r *Run) rebootWith(ctx context.Context, bytes int64) (took time.Duration, err error) {
	c := &counters{gust: r.Site.Gust, counts: make([]uint32, bytes/diskValueBytes)}
	if c.dir, err = os.MkdirTemp(r.Site.Dir, "state"); err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, c.kill(), os.RemoveAll(c.dir), os.RemoveAll(c.tables)) }()
	if c.tables, err = os.MkdirTemp("/dev/shm", "gust-bench-"); err != nil {
		return 0, err
	}
	if err := c.start(ctx); err != nil {
		return 0, err
	}
	if err := errors.Join(c.fill(), c.kill(), os.RemoveAll(c.tables), os.Mkdir(c.tables, 0o700), uncache(filepath.Join(c.dir, "state"))); err != nil {
		return 0, err
	}
	r.Say("%d MB are in the state, and %d MB in its journal", bytes/1e6, journalBytes(filepath.Join(c.dir, "state"))/1e6)
	began := time.Now()
	if err := c.start(ctx); err != nil {
		return 0, err
	}
	if err := errors.Join(c.increment(0), c.state.CommitNow()); err != nil {
		return 0, err
	}
	return time.Since(began), c.check()
}

// journalBytes returns the size of a store's journal, all of which a start reads.
func journalBytes(dir string) (sum int64) {
	paths, _ := filepath.Glob(filepath.Join(dir, "journal-*")) // the pattern is valid
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil {
			sum += info.Size()
		}
	}
	return sum
}

// uncache drops the files of a directory from the page cache.
func uncache(dir string) error {
	syscall.Sync()
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		f, err := os.Open(filepath.Join(dir, entry.Name()))
		if err != nil {
			return err
		}
		platform.Uncache(f, 0, 0) // a length of 0 means the whole file
		_ = f.Close()             // only read from
	}
	return err
}
