// SPDX-License-Identifier: Apache-2.0

// This file removes old logs of workers, by Storm's three rules: age, the size of a slot's directory, the size of all.

package logviewer

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/localstate"
)

type cleaner struct {
	layout        localstate.Layout
	log           *zap.Logger
	every, age    time.Duration
	ofSlot, ofAll int64 // bytes
}

func cleanerOf(cfg Config, log *zap.Logger) cleaner {
	conf := cfg.conf
	all := conf.Int(config.LogviewerMaxSumWorkerLogsSizeMb, 4096) << 20
	return cleaner{
		layout: cfg.layout, log: log, ofAll: all, ofSlot: min(conf.Int(config.LogviewerMaxPerWorkerLogsSizeMb, 2048)<<20, all/2),
		every: time.Duration(conf.Int(config.LogviewerCleanupIntervalSecs, 0)) * time.Second,
		age:   time.Duration(min(conf.Int(config.LogviewerCleanupAgeMins, 10080), 100*365*24*60)) * time.Minute, // more would overflow
	}
}

func (c cleaner) run(ctx context.Context) error {
	for {
		if err := c.clean(ctx, time.Now()); err != nil && ctx.Err() == nil {
			c.log.Warn("cannot remove some old logs", zap.Error(err))
		}
		if err := clock.Wait(ctx, c.every); err != nil {
			return err
		}
	}
}

// stored is a file of a slot.
type stored struct {
	fs.FileInfo
	topology, port string
	alive          bool // the slot's worker
}

// bytes leaves holes out, or one sparse file would cost all others their logs.
func (f stored) bytes() int64 { return min(f.Size(), stat(f).Blocks*512) }

func (f stored) isNote() bool {
	return slices.Contains([]string{".yaml", ".pid"}, path.Ext(f.Name()))
}

func (f stored) isCurrent() bool {
	return f.isNote() || slices.Contains([]string{".log", ".err", ".out", ".current", ".metrics"}, path.Ext(f.Name()))
}

// surplus parts files into the oldest that have to go for the rest to fit into quota, and that rest. Those that stay cannot go.
func surplus(files []stored, quota int64, stays func(stored) bool) (gone, rest []stored) {
	for _, f := range files {
		quota -= f.bytes()
	}
	slices.SortFunc(files, func(a, b stored) int { return newestFirst(b, a) })
	for _, f := range files {
		if quota < 0 && !stays(f) {
			gone, quota = append(gone, f), quota+f.bytes()
		} else {
			rest = append(rest, f)
		}
	}
	return gone, rest
}

func (c cleaner) clean(ctx context.Context, now time.Time) error {
	var gone, all []stored
	var faults []error
	err := eachSlot(c.layout.Artifacts, "", "", func(one slot) error {
		files, changed, err := c.survey(one)
		switch {
		case err != nil:
			faults = append(faults, err)
		case now.Sub(changed) >= c.age && !c.alive(one):
			faults = append(faults, c.removeSlot(one))
		default:
			over, rest := surplus(files, c.ofSlot, stored.isCurrent)
			gone, all = append(gone, over...), append(all, rest...)
		}
		return ctx.Err()
	})
	if err != nil {
		return err
	}
	over, _ := surplus(all, c.ofAll, func(f stored) bool { return f.isNote() || f.alive && f.isCurrent() })
	for _, f := range append(gone, over...) {
		faults = append(faults, c.remove(f))
	}
	return errors.Join(faults...)
}

// survey gives a slot's files, and when it or one of them last changed.
func (c cleaner) survey(one slot) (files []stored, changed time.Time, err error) {
	dir, err := one.root.Stat(".")
	if err != nil {
		return nil, changed, err
	}
	list, err := one.list(0)
	changed, alive := dir.ModTime(), c.alive(one)
	for _, info := range list {
		files = append(files, stored{info, one.topology, one.port, alive})
		if info.ModTime().After(changed) {
			changed = info.ModTime()
		}
	}
	return files, changed, err
}

// alive says whether the slot's worker still has its directory, which a supervisor removes when it has ended. In doubt it has.
func (c cleaner) alive(one slot) bool {
	n, err := one.notes()
	if err != nil || localstate.CheckName("worker id", n.WorkerID) != nil {
		return errors.Is(err, fs.ErrPermission)
	}
	_, err = os.Lstat(c.layout.Worker(n.WorkerID))
	return !errors.Is(err, fs.ErrNotExist)
}

func (c cleaner) removeSlot(one slot) error {
	top, err := openDirectory(c.layout.Artifacts)
	if err != nil {
		return err
	}
	defer top.close()
	ports, err := top.below(one.topology)
	if err != nil {
		return err
	}
	defer ports.close()
	if err := ports.root.RemoveAll(one.port); err != nil {
		return err
	}
	c.log.Info("old logs removed", zap.String("topology_id", one.topology), zap.String("port", one.port))
	_ = top.root.Remove(one.topology) // it stays while it has other ports
	return nil
}

func (c cleaner) remove(f stored) error {
	dir, err := openDirectory(c.layout.Artifacts, f.topology, f.port)
	if err != nil {
		return err
	}
	defer dir.close()
	if info, err := dir.look(f.Name(), 0); err != nil || !os.SameFile(info, f.FileInfo) {
		return nil // it was rolled meanwhile, and the name is that of a newer one
	}
	if err := dir.root.Remove(f.Name()); err != nil {
		return err
	}
	c.log.Info("removed a log to stay within the size limit", zap.String("topology_id", f.topology), zap.String("port", f.port), zap.String("file", f.Name()))
	return nil
}
