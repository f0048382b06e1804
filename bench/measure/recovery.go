// SPDX-License-Identifier: Apache-2.0

// This file measures how the keyed states of a lost machine come back from their copies, which other machines have.

package measure

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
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
	// verdictWait exceeds the time after which Nimbus takes the killed machine for lost. Until then, no commit may outdate its copy.
	verdictWait = 7 * time.Second
	// recoveryLimit bounds the loading of the states and their way back.
	recoveryLimit = 4 * time.Minute
)

func recovery() Group {
	const title = "512 MB of keyed states of a lost machine, from the decision until "
	rows := []report.Row{{
		ID: "recovery-1", Title: title + "all tasks have committed, with 1 peer that sends 200 Mbit/s", Gust: "recovery 1 first", Unit: report.Seconds,
		Factor: 2, Target: "at most 2 s",
	}, {
		ID: "recovery-1-rate", Title: "updates of random keys while that load lasts", Gust: "recovery 1 rate", Unit: report.PerSecond,
		Factor: 1000, Target: "at least 1,000",
	}, {
		ID: "recovery-1-load", Title: title + "two others have them, from that peer", Gust: "recovery 1", Unit: report.Seconds, Factor: 2 * linkTime,
		Target: fmt.Sprintf("at most %.1f s", 2*linkTime),
	}, {
		ID: "recovery-8", Title: "the same from 8 peers, beside 1", Stock: "recovery 1", Beside: "1 peer",
		Gust: "recovery 8", Unit: report.Seconds, Factor: 1.2 / 8, Target: "at most 1.2/8",
	}, {
		ID: "recovery-free", Title: title + "two others have them, from 8 peers without a limit", Gust: "recovery free", Unit: report.Seconds,
	}}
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
		if !r.wantsRecovery(run.series) {
			continue
		}
		reps := r.LongReps // The link's rate decides, so the samples differ little.
		if run.egress == "" {
			reps = r.Reps
		}
		for range reps {
			if err := r.Lock.Hold(ctx, func() error {
				took, err := r.recover(ctx, run.peers, run.egress)
				if err != nil {
					return err
				}
				r.Samples.AddTime("recovery "+run.series+" first", took.first)
				r.Samples.Add("recovery "+run.series+" rate", took.rate)
				r.Samples.AddTime("recovery "+run.series, took.load)
				r.Say("recovery-%s: commits after %.2f s, %.0f updates a second, loaded after %.2f s", run.series, took.first.Seconds(), took.rate, took.load.Seconds())
				return nil
			}); err != nil {
				return err
			}
		}
	}
	return nil
}

// wantsRecovery reports whether a wanted row needs a series.
func (r *Run) wantsRecovery(series string) bool {
	if series != "1" {
		return r.Wanted["recovery-"+series]
	}
	isBaseline := r.Side == "" && r.Wanted["recovery-8"]
	return isBaseline || r.Wanted["recovery-1"] || r.Wanted["recovery-1-rate"] || r.Wanted["recovery-1-load"]
}

// recovered describes one recovery: the times until all tasks had committed and until all keys had arrived, and the updates a second in
// between.
type recovered struct {
	first, load time.Duration
	rate        float64
}

// recover loses a machine whose states have copies on so many peers. The two machines that get the states come after the loss, or they would be
// given copies.
func (r *Run) recover(ctx context.Context, peers int, egress string) (took recovered, err error) {
	ctx, cancel := context.WithTimeout(ctx, recoveryLimit)
	defer cancel()
	dir, err := os.MkdirTemp("/dev/shm", "gust-bench-") // else all machines would share one disk
	if err != nil {
		return took, fmt.Errorf("make a directory: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	m, err := r.Site.NewMachines(ctx, dir)
	if err != nil {
		return took, err
	}
	defer func() { err = errors.Join(err, m.Stop()) }()
	names := []string{"lost"}
	for i := range peers {
		names = append(names, fmt.Sprintf("peer%d", i+1))
	}
	if err := m.Add(ctx, "", names[0]); err != nil {
		return took, err
	}
	if err := m.Add(ctx, egress, names[1:]...); err != nil {
		return took, err
	}
	if err := r.fill(ctx, m, names[0]); err != nil {
		return took, err
	}
	next := []string{"next1", "next2"}
	if err := errors.Join(pause(ctx, calm), m.Kill(names[0]), m.Add(ctx, "", next...), pause(ctx, verdictWait)); err != nil {
		return took, err
	}
	before, err := m.CPU()
	if err != nil {
		return took, err
	}
	if took, err = resumeTasks(ctx, m, next); err != nil {
		return took, err
	}
	after, err := m.CPU()
	r.Say("all machines together took %.2f s of processor time", (after - before).Seconds())
	return took, err
}

// resumeTasks opens the lost states on other machines, and updates them until they have arrived.
func resumeTasks(ctx context.Context, m *rig.Machines, machines []string) (took recovered, _ error) {
	var mu sync.Mutex
	began := time.Now()
	group, ctx := errgroup.WithContext(ctx)
	for task := range lostTasks {
		group.Go(func() error {
			machine := machines[task%len(machines)]
			s, err := client.Open(ctx, m.Client(machine), lostState(task))
			if err != nil {
				return err
			}
			err = updateLost(s, 1)
			first := time.Since(began)
			updates := 0
			for ; err == nil && s.Loading(); updates += lostBatch {
				err = updateLost(s, lostBatch)
			}
			load := time.Since(began)
			mu.Lock()
			defer mu.Unlock()
			took.first = max(took.first, first)
			took.load = max(took.load, load)
			took.rate += float64(updates) / (load - first).Seconds()
			return errors.Join(err, s.Close())
		})
	}
	err := group.Wait()
	return took, err
}

// updateLost reads and writes random keys, and commits.
func updateLost(s *client.State, keys int) error {
	for range keys {
		key := lostKey(rand.IntN(lostKeys))
		value, there, err := s.Get(nil, key)
		if err != nil {
			return err
		}
		if !there || len(value) != lostValue {
			return fmt.Errorf("the key %s is lost", key)
		}
		if err := s.Put(key, value); err != nil {
			return err
		}
	}
	return s.CommitNow()
}

const (
	// lostValue is the size of a value, lostSpare what an entry takes beside it.
	lostValue = 1000
	lostSpare = 55
	lostKeys  = lostBytes / lostTasks / (lostValue + lostSpare)
	// lostBatch is how many updates make a commit during a load.
	lostBatch = 20
)

func lostState(task int) stateapi.Definition {
	return stateapi.Definition{
		Topology: "lost", Component: "bolt", Task: int32(task + 1), Tasks: lostTasks, Shards: stateapi.DefaultShards, Encoder: "bytes",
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
			for i := range lostKeys {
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
	err := awaitAllShards(ctx, m, lostTasks)
	r.Say("copied after %.1f s", time.Since(began).Seconds())
	return err
}

// awaitAllShards waits until the site has the states of so many tasks, and every shard has a replica.
func awaitAllShards(ctx context.Context, m *rig.Machines, tasks int) error {
	state, err := m.State(ctx)
	if err != nil {
		return err
	}
	defer state.Close()
	return testbed.Await(ctx, "all copies", 100*time.Millisecond, func() (bool, error) {
		records, _, err := statestore.New(state).Records(ctx)
		for _, w := range records {
			for _, peers := range w.Config.Copies {
				if len(peers) == 0 {
					return false, err
				}
			}
		}
		return len(records) == tasks, err
	})
}
