// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file has machines whose links are slow enough for a load to last, and whose disks lose power one by one.

package loads

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/compat-tests/e2e/dataflow/rig"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/netns"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi/replica"
)

const (
	// loadSeconds is the time in which one slow link carries the whole state.
	loadSeconds = 60
	fullRate    = "20gbit"
)

type cluster struct {
	*rig.Cluster

	t       *testing.T
	bytes   int64
	names   []string
	network *netns.Network
	disks   map[string]*testbed.PowerDisk
	states  *statestore.Store
	off     []string
}

func start(t *testing.T, bytes int64, conf ...string) *cluster {
	t.Helper()
	c := &cluster{t: t, bytes: bytes, names: []string{"a", "b", "c", "d"}, disks: map[string]*testbed.PowerDisk{}}
	c.network = netns.New(t, c.names...)
	for _, name := range c.names {
		c.disks[name] = testbed.NewPowerDiskOf(t, 1<<30+4*bytes)
	}
	c.Cluster = rig.Start(t, rig.Options{
		Supervisors: c.names,
		More:        append([]string{"gust.state.copy.mb.per.sec: 0", gustcluster.ReplacesEarly}, conf...),
		Adjust: func(o *gustcluster.Options) {
			o.JVMs = gustcluster.NoJVMs
			c.network.Place(o)
			for name, disk := range c.disks {
				o.Local[name] = filepath.Join(disk.Dir, name)
			}
		},
	})
	c.states = c.States()
	return c
}

// await allows a minute for each 500 MB, beyond the usual two.
func (c *cluster) await(what string, holds func() bool) {
	c.t.Helper()
	limit := time.Duration(2+c.bytes/500e6) * time.Minute
	explain := func() string { return fmt.Sprintf("%+v", c.records()) }
	testbed.Poll{Limit: limit, Every: 50 * time.Millisecond, Explain: explain}.Until(c.t, what, holds)
}

// records returns those of the large states.
func (c *cluster) records() []statestore.Record {
	c.t.Helper()
	records, _, err := c.states.Records(c.t.Context())
	c.Must(err)
	return slices.DeleteFunc(records, func(r statestore.Record) bool {
		return !strings.Contains(r.Def.Component, "keep") && !strings.Contains(r.Def.Component, "check")
	})
}

func (c *cluster) machineOf(id replica.Peer) string {
	c.t.Helper()
	for _, name := range c.names {
		if slices.Contains(c.off, name) {
			continue
		}
		if own, err := c.SupervisorID(name); err == nil && own == string(id) {
			return name
		}
	}
	return ""
}

// loading returns the record of a state that is in use while it loads.
func (c *cluster) loading() (replica.Config, bool) {
	c.t.Helper()
	for _, r := range c.records() {
		if r.Config.ServesWhileLoading() {
			return r.Config, true
		}
	}
	return replica.Config{}, false
}

func (c *cluster) limitLinks(rate string) {
	for _, name := range c.names {
		c.network.Limit(name, rate)
	}
}

func (c *cluster) slowRate() string { return fmt.Sprint(8*c.bytes/loadSeconds, "bit") }

// awaitRest waits until every shard is on disk and has a replica, and no other is being built.
func (c *cluster) awaitRest() {
	c.t.Helper()
	c.await("all replicas", func() bool {
		records := c.records()
		return len(records) == tasks && !slices.ContainsFunc(records, func(r statestore.Record) bool {
			bare := slices.ContainsFunc(r.Config.Copies, func(p []replica.Peer) bool { return len(p) == 0 })
			return bare || !r.Config.Opened || len(slices.Concat(r.Config.Learners...)) > 0
		})
	})
}

// cutPower takes from machines their processes, their memory and whatever they have not synced.
func (c *cluster) cutPower(names ...string) {
	c.t.Helper()
	for _, name := range names {
		c.disks[name].Cut()
		c.Must(c.Site.Kill(name))
	}
	workers, err := c.Workers()
	c.Must(err)
	for _, w := range workers {
		if slices.Contains(names, w.Supervisor) {
			c.Must(w.Kill())
		}
	}
	for _, name := range names {
		c.Must(os.RemoveAll(c.Memory(name)))
	}
	c.off = append(c.off, names...)
}

// reboot starts machines whose power was cut.
func (c *cluster) reboot(names ...string) {
	c.t.Helper()
	for _, name := range names {
		c.disks[name].Reboot()
	}
	for _, name := range names {
		c.Must(c.StartDaemon(c.t.Context(), name))
	}
	c.off = slices.DeleteFunc(c.off, func(name string) bool { return slices.Contains(names, name) })
}

// inventoryBytes returns the size of the states on a supervisor, as Nimbus knows it.
func (c *cluster) inventoryBytes(id replica.Peer) (sum int64) {
	c.t.Helper()
	inventory, err := c.states.Inventory(c.t.Context(), string(id))
	c.Must(err)
	for _, component := range inventory.Components {
		sum += int64(component.Bytes)
	}
	return sum
}

// running returns the machines that have power.
func (c *cluster) running() []string {
	return slices.DeleteFunc(slices.Clone(c.names), func(name string) bool { return slices.Contains(c.off, name) })
}
