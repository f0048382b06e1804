// SPDX-License-Identifier: Apache-2.0

// This file measures the export and the import of keyed state.

package measure

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/client"
)

const (
	// While it is exported, each task commits backupUpdates random keys in every backupPace, and never catches up after a delay.
	backupUpdates = 250
	backupPace    = 50 * time.Millisecond
	backupKeys    = lostBytes / lostTasks / (lostValue + lostSpare)
	backupOwner   = "bench"
	// backupRest precedes each measurement, so that the disk has finished the earlier work.
	backupRest = 5 * time.Second
)

func stateBackup() Group {
	row := func(id, title string) report.Row {
		return report.Row{
			ID: id, Title: title, Stock: id + " disk", Beside: "writing 512 MB to the disk", Gust: id, Unit: report.Seconds,
			Factor: 2, Target: "at most twice",
		}
	}
	return Group{ID: "state-backup", Name: "export and import of keyed state", Measure: measureStateBackup, Rows: []report.Row{
		row("state-export", "export of 512 MB of keyed state to a local disk, while it changes"),
		row("state-import", "import of 512 MB of keyed state from a local disk"),
		{
			ID: "state-export-rate", Title: "updates of that state during the export", Stock: "updates", Beside: "before the export",
			Gust: "updates in export", Unit: report.PerSecond, Factor: 0.9, Target: "at least 0.9",
		},
	}}
}

func measureStateBackup(ctx context.Context, r *Run) error {
	if r.Side == "stock" {
		return nil
	}
	for range r.Reps {
		if err := r.Lock.Hold(ctx, func() error { return r.backUp(ctx) }); err != nil {
			return err
		}
	}
	return nil
}

// backUp exports the states of one cluster, and imports them into a new one, as after the loss of the first.
func (r *Run) backUp(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, recoveryLimit)
	defer cancel()
	disk, err := os.MkdirTemp(r.Site.Dir, "backup-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(disk)) }()
	location := filepath.Join(disk, "exports")
	err = r.withSupervisorOn(ctx, disk, "state-export", func(m *rig.Machines) error {
		return whileUpdating(ctx, m, func(updates *atomic.Int64) error {
			updates.Store(0)
			if err := pause(ctx, backupRest); err != nil {
				return err
			}
			r.Samples.Add("updates", float64(updates.Swap(0))/backupRest.Seconds())
			took, err := r.timed("state-export", func() error {
				return m.Command(ctx, "state", "export", "saved", location, "--owner", backupOwner)
			})
			r.Samples.Add("updates in export", float64(updates.Load())/took.Seconds())
			return err
		})
	})
	if err != nil {
		return err
	}
	return r.withSupervisorOn(ctx, disk, "state-import", func(m *rig.Machines) error {
		if err := pause(ctx, backupRest); err != nil {
			return err
		}
		_, err := r.timed("state-import", func() error { return m.Command(ctx, "state", "import", "restored", location) })
		return err
	})
}

// withSupervisorOn measures the disk for a row, and then runs do with one supervisor, whose tables are in memory and whose files are on that disk.
func (r *Run) withSupervisorOn(ctx context.Context, disk, row string, do func(*rig.Machines) error) (err error) {
	memory, err := os.MkdirTemp("/dev/shm", "gust-bench-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(memory)) }()
	local, machine := filepath.Join(disk, row), filepath.Join(memory, "one")
	if err := errors.Join(os.Mkdir(local, 0o700), os.Mkdir(machine, 0o700), os.Symlink(local, filepath.Join(machine, "local"))); err != nil {
		return err
	}
	m, err := r.Site.NewMachines(ctx, memory)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, m.Stop()) }()
	if err := errors.Join(m.Add(ctx, "", "one"), pause(ctx, backupRest)); err != nil {
		return err
	}
	if _, err := r.timed(row+" disk", func() error { return writeToDisk(filepath.Join(disk, row+"-plain")) }); err != nil {
		return err
	}
	return do(m)
}

// timed adds the duration of do to a series.
func (r *Run) timed(series string, do func() error) (time.Duration, error) {
	began := time.Now()
	err := do()
	took := time.Since(began)
	if err == nil {
		r.Samples.AddTime(series, took)
		r.Say("%s: %.2f s", series, took.Seconds())
	}
	return took, err
}

// writeToDisk writes and syncs as many bytes as the states have.
func writeToDisk(path string) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	block := make([]byte, 1<<20)
	_, _ = rand.Read(block) // never fails
	for i := 0; i < lostBytes/len(block) && err == nil; i++ {
		_, err = f.Write(block)
	}
	return errors.Join(err, f.Sync(), f.Close())
}

// whileUpdating fills the states, and runs do while their tasks update them and count that.
func whileUpdating(ctx context.Context, m *rig.Machines, do func(updates *atomic.Int64) error) error {
	var updates atomic.Int64
	var done atomic.Bool
	filled := make(chan struct{}, lostTasks)
	group, ctx := errgroup.WithContext(ctx)
	for task := range int32(lostTasks) {
		group.Go(func() (err error) {
			name := stateapi.Name{Topology: "saved", Owner: backupOwner, Component: "bolt", Task: task}
			s, err := client.Open(ctx, m.Client("one"), stateapi.Definition{Name: name, Tasks: lostTasks, Shards: stateapi.DefaultShards, Encoder: "bytes"})
			if err != nil {
				return err
			}
			defer func() { err = errors.Join(err, s.Close()) }()
			value := make([]byte, lostValue)
			commit := func(key func(i int) int) (err error) {
				_, _ = rand.Read(value) // never fails
				for i := 0; i < backupUpdates && err == nil; i++ {
					err = s.Put(lostKey(key(i)), value)
				}
				defer updates.Add(backupUpdates)
				return errors.Join(err, s.CommitNow())
			}
			for first := 0; first < backupKeys && err == nil; first += backupUpdates {
				err = commit(func(i int) int { return first + i })
			}
			filled <- struct{}{}
			pace := time.NewTicker(backupPace)
			defer pace.Stop()
			for ; err == nil && !done.Load(); <-pace.C {
				err = commit(func(int) int { return mathrand.IntN(backupKeys) })
			}
			return err
		})
	}
	group.Go(func() error {
		defer done.Store(true)
		for range lostTasks {
			select {
			case <-filled:
			case <-ctx.Done():
				return fmt.Errorf("fill the states: %w", ctx.Err())
			}
		}
		return do(&updates)
	})
	return group.Wait()
}
