// SPDX-License-Identifier: Apache-2.0

// This file measures a keyed state on a disk that has twice the size of the memory that its processes may use.

package measure

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/client"
)

const (
	diskMemory     = 256 << 20
	diskValueBytes = 1000
	diskKeys       = 2 * diskMemory / diskValueBytes
	diskBatch      = 1000
	diskSample     = 15 * time.Second
	// diskSkew is the exponent of the Zipf distribution.
	diskSkew = 1.2
)

func diskState() Group {
	var rows []report.Row
	for _, keys := range []string{"skewed", "uniform"} {
		rows = append(rows, report.Row{
			ID: "disk-" + keys, Title: "updates of a state of 512 MB on a disk with 256 MB of memory, for " + keys + " keys", Unit: report.PerSecond,
			Gust: "disk " + keys, Stock: "tmpfs " + keys, Beside: "tmpfs", Target: "loses nothing",
		})
	}
	return Group{ID: "disk", Name: "keyed state larger than memory", Rows: rows, Measure: measureDiskState}
}

func measureDiskState(ctx context.Context, r *Run) error {
	if r.Side == "stock" {
		return nil
	}
	return r.Lock.Hold(ctx, func() error {
		if err := r.updateState(ctx, "tmpfs", "/dev/shm"); err != nil {
			return err
		}
		return rig.WithMemoryLimit(diskMemory, func() error { return r.updateState(ctx, "disk", r.Site.Dir) })
	})
}

// counters is a state whose values begin with the number of their updates.
type counters struct {
	gust, dir, tables string
	server            *testbed.Process
	state             *client.State
	counts            []uint32 // what the state should have
	value             []byte
}

// updateState fills a state whose tables are below parent, and measures its rates. It then kills the server, and checks the state.
func (r *Run) updateState(ctx context.Context, medium, parent string) (err error) {
	c := &counters{gust: r.Site.Gust, counts: make([]uint32, diskKeys)}
	if c.dir, err = os.MkdirTemp(r.Site.Dir, "state"); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.kill(), os.RemoveAll(c.dir), os.RemoveAll(c.tables)) }()
	if c.tables, err = os.MkdirTemp(parent, "gust-bench-"); err != nil {
		return err
	}
	if err := c.start(ctx); err != nil {
		return err
	}
	began := time.Now()
	if err := c.fill(); err != nil {
		return err
	}
	r.Say("%s: filled in %.1f s", medium, time.Since(began).Seconds())
	random := rand.New(rand.NewPCG(1, 2))
	for _, keys := range []struct {
		name string
		next func() uint64
	}{{"skewed", rand.NewZipf(random, diskSkew, 1, diskKeys-1).Uint64}, {"uniform", func() uint64 { return random.Uint64N(diskKeys) }}} {
		rate, err := c.rate(keys.next)
		if err != nil {
			return err
		}
		r.Samples.Add(medium+" "+keys.name, rate)
		r.Say("%s, %s keys: %.0f updates a second", medium, keys.name, rate)
	}
	if err := errors.Join(c.kill(), c.start(ctx)); err != nil {
		return err
	}
	return c.check()
}

func (c *counters) start(ctx context.Context) (err error) {
	log := filepath.Join(c.dir, fmt.Sprint("log-", time.Now().UnixNano()))
	socket := filepath.Join(c.tables, "state.sock")
	argv := []string{c.gust, "state", "serve", "--dir", filepath.Join(c.dir, "state"), "--memory-dir", c.tables, "--socket", socket}
	if c.server, err = testbed.Start(testbed.Command{Name: "state server", Log: log, Argv: argv}); err != nil {
		return err
	}
	err = testbed.Await(ctx, "the state server", 10*time.Millisecond, func() (bool, error) {
		return strings.Contains(c.server.Output(), "gust state ready"), c.server.Ended()
	})
	if err != nil {
		return err
	}
	def := stateapi.Definition{Topology: "bench", Component: "counters", Tasks: 1, Shards: stateapi.DefaultShards, Encoder: "bytes"}
	c.state, err = client.Open(ctx, client.Config{Socket: socket}, def)
	return err
}

// kill ends the server without a warning. It returns an error if something else has ended it before.
func (c *counters) kill() (err error) {
	if c.server != nil {
		err = c.server.Ended()
		c.server.Kill()
		c.server = nil
	}
	if c.state != nil {
		_ = c.state.Close() // Its server is gone.
		c.state = nil
	}
	return err
}

func counterKey(i uint64) []byte { return binary.BigEndian.AppendUint64(nil, i) }

func (c *counters) fill() error {
	empty := make([]byte, diskValueBytes)
	for i := range uint64(len(c.counts)) {
		err := c.state.Put(counterKey(i), empty)
		if err == nil && i%diskBatch == 0 {
			err = c.state.CommitNow()
		}
		if err != nil {
			return err
		}
	}
	return c.state.CommitNow()
}

// rate updates keys for diskSample, and returns the updates a second.
func (c *counters) rate(next func() uint64) (float64, error) {
	began := time.Now()
	updates := 0
	for ; time.Since(began) < diskSample; updates += diskBatch {
		for range diskBatch {
			if err := c.increment(next()); err != nil {
				return 0, err
			}
		}
		if err := c.state.CommitNow(); err != nil {
			return 0, err
		}
	}
	return float64(updates) / time.Since(began).Seconds(), nil
}

func (c *counters) increment(i uint64) (err error) {
	var found bool
	if c.value, found, err = c.state.Get(c.value[:0], counterKey(i)); err != nil || !found {
		return errors.Join(fmt.Errorf("key %d cannot be read", i), err)
	}
	binary.BigEndian.PutUint32(c.value, binary.BigEndian.Uint32(c.value)+1)
	c.counts[i]++
	return c.state.Put(counterKey(i), c.value)
}

func (c *counters) check() (err error) {
	entries := 0
	for key, value := range c.state.All(&err) {
		if i := binary.BigEndian.Uint64(key); binary.BigEndian.Uint32(value) != c.counts[i] {
			return fmt.Errorf("key %d has %d updates, but %d were committed", i, binary.BigEndian.Uint32(value), c.counts[i])
		}
		entries++
	}
	if err == nil && entries != len(c.counts) {
		return fmt.Errorf("%d of %d keys are left", entries, len(c.counts))
	}
	return err
}
