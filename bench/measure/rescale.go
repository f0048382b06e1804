// SPDX-License-Identifier: Apache-2.0

// This file measures how long it takes to divide a bolt's keyed state among more tasks.

package measure

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/client"
	"github.com/gust-stream/gust/worker/grouping"
)

const (
	// rescaledEntries is the number of entries with values of lostValue bytes that take 512 MB.
	rescaledEntries = lostBytes / (lostValue + lostSpare)
	rescaledTasks   = 4
)

func rescaling() Group {
	return Group{ID: "rescale", Name: "rescaling keyed state", Measure: measureRescale, Rows: []report.Row{{
		ID: "rescale-512", Title: "gust state rescale of 512 MB from 4 to 8 tasks, on two machines", Gust: "rescale", Unit: report.Seconds,
		Factor: 10, Target: "at most 10 s",
	}}}
}

func measureRescale(ctx context.Context, r *Run) error {
	if r.Side == "stock" {
		return nil
	}
	for range r.Reps {
		if err := r.Lock.Hold(ctx, func() error { return r.rescaleOnce(ctx) }); err != nil {
			return err
		}
	}
	return nil
}

func (r *Run) rescaleOnce(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, recoveryLimit)
	defer cancel()
	dir, err := os.MkdirTemp("/dev/shm", "gust-bench-") // otherwise the machines would share one disk
	if err != nil {
		return fmt.Errorf("make a directory: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	m, err := r.Site.NewMachines(ctx, dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, m.Stop()) }()
	names := []string{"one", "two"}
	if err := m.Add(ctx, "", names...); err != nil {
		return err
	}
	var group errgroup.Group
	for task := range int32(rescaledTasks) {
		group.Go(func() error { return fillGrouped(ctx, m, names[task%2], task) })
	}
	if err := errors.Join(group.Wait(), pause(ctx, calm)); err != nil {
		return err
	}
	began := time.Now()
	if err := m.Command(ctx, "state", "rescale", "rescaled", "count=8", "--owner", "bench"); err != nil {
		return err
	}
	took := time.Since(began)
	r.Samples.AddTime("rescale", took)
	r.Say("rescale-512: %.2f s", took.Seconds())
	return nil
}

// fillGrouped writes the words that a fields grouping sends to a task, with random values.
func fillGrouped(ctx context.Context, m *rig.Machines, machine string, task int32) error {
	s, err := client.Open(ctx, m.Client(machine), stateapi.Definition{
		Name:  stateapi.Name{Topology: "rescaled", Owner: "bench", Component: "count", Task: task},
		Tasks: rescaledTasks, Shards: stateapi.DefaultShards, Encoder: "bytes",
	})
	if err != nil {
		return err
	}
	random, value := rand.NewChaCha8([32]byte{byte(task)}), make([]byte, lostValue)
	for i := 0; i < rescaledEntries && err == nil; i++ {
		if word := "w" + strconv.Itoa(i); grouping.Index([]any{word}, rescaledTasks) == task {
			_, _ = random.Read(value) // never fails
			err = s.Put([]byte(word), value)
		}
		if i%2000 == 0 {
			err = errors.Join(err, s.CommitNow())
		}
	}
	return errors.Join(err, s.CommitNow(), s.Close())
}
