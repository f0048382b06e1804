// SPDX-License-Identifier: Apache-2.0

// This file measures how the keyed states of a lost machine come back from their copies, which other machines have.

package measure

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/client"
)

const (
	// lostBytes is what the states of the lost machine take, as gust state ls says it.
	lostBytes = 512 << 20
	// lostTasks have their states there; half of them go to one machine, half to another.
	lostTasks = 4
	// linkRate is what leaves a peer at most, linkTime what lostBytes take by one such link.
	linkRate = "200mbit"
	linkTime = lostBytes * 8 / 200e6
	// calm is how long the peers are left alone before the loss, in which they merge what they have.
	calm = 15 * time.Second
	// recoveryLimit bounds the loading of the states and their way back.
	recoveryLimit = 4 * time.Minute
)

func recovery() Group {
	const title = "512 MB of keyed states of a lost machine, from the decision until two others have them"
	rows := []report.Row{{
		ID: "recovery-1", Title: title + ", from 1 peer that sends 200 Mbit/s", Gust: "recovery 1", Unit: report.Seconds, Factor: 1.1 * linkTime,
		Target: fmt.Sprintf("at most %.1f s", 1.1*linkTime),
	}}
	rows = append(rows, report.Row{
		ID: "recovery-8", Title: "the same from 8 peers, beside 1", Stock: "recovery 1", Beside: "1 peer",
		Gust: "recovery 8", Unit: report.Seconds, Factor: 1.2 / 8, Target: "at most 1.2/8",
	}, report.Row{
		ID: "recovery-free", Title: title + ", from 8 peers without a limit", Gust: "recovery free", Unit: report.Seconds,
		Factor: 0.7, Target: "at most 0.7 s",
	})
	return Group{ID: "recovery", Name: "keyed states of a lost machine", Rows: rows, Measure: measureRecovery}
}

func measureRecovery(ctx context.Context, r *Run) error {
	if r.Side == "stock" {
		return nil
	}
	for _, run := range []struct {
		series string
		peers  int
		egress string
	}{{"1", 1, linkRate}, {"8", 8, linkRate}, {"free", 8, ""}} {
		shared := run.series == "1" && r.Side == ""
		if !r.Wanted["recovery-"+run.series] && (!shared || !r.Wanted["recovery-8"]) {
			continue
		}
		reps := 1 // the link decides, and does so alike each time
		if run.egress == "" {
			reps = r.Reps
		}
		for range reps {
			if err := r.Lock.Hold(ctx, func() error {
				took, err := r.recover(ctx, run.peers, run.egress)
				if err != nil {
					return err
				}
				r.Samples.AddTime("recovery "+run.series, took)
				r.Say("recovery-%s: %.2f s", run.series, took.Seconds())
				return nil
			}); err != nil {
				return err
			}
		}
	}
	return nil
}

// recover loses a machine whose states have copies on so many peers. The two machines that get the states come after the loss, or they would be
// given copies.
func (r *Run) recover(ctx context.Context, peers int, egress string) (took time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, recoveryLimit)
	defer cancel()
	dir, err := os.MkdirTemp("/dev/shm", "gust-bench-") // else all machines would share one disk
	if err != nil {
		return 0, fmt.Errorf("make a directory: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	m, err := r.Site.NewMachines(ctx, dir)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, m.Stop()) }()
	names := []string{"lost"}
	for i := range peers {
		names = append(names, fmt.Sprintf("peer%d", i+1))
	}
	if err := m.Add(ctx, "", names[0]); err != nil {
		return 0, err
	}
	if err := m.Add(ctx, egress, names[1:]...); err != nil {
		return 0, err
	}
	if err := r.fill(ctx, m, names[0]); err != nil {
		return 0, err
	}
	next := []string{"next1", "next2"}
	if err := errors.Join(pause(ctx, calm), m.Kill(names[0]), m.Add(ctx, "", next...)); err != nil {
		return 0, err
	}
	before, err := m.CPU()
	if err != nil {
		return 0, err
	}
	began := time.Now()
	group, ctx := errgroup.WithContext(ctx)
	for task := range lostTasks {
		group.Go(func() error {
			s, err := client.Open(ctx, m.Client(next[task%len(next)]), lostState(task))
			if err != nil {
				return err
			}
			value, there, err := s.Get(nil, lostKey(0))
			if err == nil && (!there || len(value) != lostValue) {
				err = fmt.Errorf("task %d has lost its state", task)
			}
			return errors.Join(err, s.Close())
		})
	}
	if err := group.Wait(); err != nil {
		return 0, err
	}
	took = time.Since(began)
	after, err := m.CPU()
	r.Say("all machines together took %.2f s of processor time", (after - before).Seconds())
	return took, err
}

const (
	// lostValue is the size of a value, lostSpare what an entry takes beside it.
	lostValue = 1000
	lostSpare = 55
)

func lostState(task int) stateapi.Definition {
	return stateapi.Definition{
		Name: stateapi.Name{Topology: "lost", Component: "bolt", Task: int32(task + 1)}, Tasks: lostTasks, Shards: stateapi.DefaultShards, Encoder: "bytes",
	}
}

func lostKey(i int) []byte { return strconv.AppendInt(nil, int64(i), 10) }

// fill puts the states on a machine and waits until they have all their copies.
func (r *Run) fill(ctx context.Context, m *rig.Machines, name string) error {
	began := time.Now()
	group, gctx := errgroup.WithContext(ctx)
	for task := range lostTasks {
		group.Go(func() error {
			s, err := client.Open(gctx, m.Client(name), lostState(task))
			if err != nil {
				return err
			}
			value := make([]byte, lostValue)
			const each = 500
			for i := range lostBytes / lostTasks / (lostValue + lostSpare) {
				if err := s.Put(lostKey(i), value); err != nil {
					return err
				}
				if i%each == each-1 {
					if err := s.CommitNow(); err != nil {
						return err
					}
				}
			}
			return errors.Join(s.CommitNow(), s.Close())
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	state, err := m.State(ctx)
	if err != nil {
		return err
	}
	defer state.Close()
	err = testbed.Await(ctx, "all copies", 100*time.Millisecond, func() (bool, error) {
		records, _, err := statestore.New(state).Records(ctx)
		for _, w := range records {
			for _, peers := range w.Config.Copies {
				if len(peers) == 0 {
					return false, err
				}
			}
		}
		return len(records) == lostTasks, err
	})
	r.Say("copied after %.1f s", time.Since(began).Seconds())
	return err
}
