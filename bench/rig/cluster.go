// SPDX-License-Identifier: Apache-2.0

// This file is one cluster: its settings, its start and its end.

package rig

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/security/thriftauth"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi/server"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/rpc"
)

// startLimit bounds one step on a busy machine. poll is the pause between two checks, and so the resolution of the time of a start.
const (
	startLimit = 2 * time.Minute
	poll       = 2 * time.Millisecond
)

// Kind is a way to run a cluster.
type Kind string

// The kinds.
const (
	Stock Kind = "stock"        // three JVMs by bare java commands, with the heaps of Storm's defaults
	Gust  Kind = "gust"         // gust dev, one process
	Three Kind = "gust (three)" // gust zookeeper, gust nimbus, gust supervisor
)

// IsGust tells the two sides apart.
func (k Kind) IsGust() bool { return k == Gust || k == Three }

// Shape is what a cluster looks like.
type Shape struct {
	Slots int      // a supervisor's slots
	Hosts []string // one supervisor for each, with that storm.local.hostname; nil is one on localhost, empty is none
	Conf  []string // more lines of storm.yaml
	// Center is the address of Nimbus and the cluster state, "" for localhost.
	Center string
	// Standby prepares a second Nimbus, which StartStandby starts.
	Standby bool
	// Env is added to the daemons' environment.
	Env []string
	// Binary replaces the gust of the daemons, unless it is "".
	Binary string
	// FastPath leaves the fast path at its default, which is on.
	FastPath bool
	// Login is how clients log in to Nimbus, or nil.
	Login *thriftauth.Client
}

// Cluster is a Storm of this machine.
type Cluster struct {
	Kind  Kind
	site  *Site
	dir   string
	shape Shape

	launcher *gustcluster.Site
	standby  int // the port of the second Nimbus, or 0
	began    time.Time
}

// NewCluster prepares a cluster that keeps all it writes in a directory of its
// own below the site's. It starts nothing.
func (s *Site) NewCluster(kind Kind, name string, shape Shape) (*Cluster, error) {
	if shape.Hosts == nil {
		shape.Hosts = []string{"localhost"}
	}
	c := &Cluster{Kind: kind, site: s, dir: filepath.Join(s.Dir, name), shape: shape}
	if err := errors.Join(os.RemoveAll(c.dir), os.MkdirAll(c.Out(), 0o755)); err != nil {
		return nil, fmt.Errorf("prepare cluster: %w", err)
	}
	if kind.IsGust() && !shape.FastPath { // A row that measures the fast path asks for it, and the others compare the same workers on both sides.
		shape.Conf = append([]string{gustcluster.StormWorkers}, shape.Conf...)
	}
	nodes := map[string]int{standbyName: len(shape.Hosts) + 1}
	o := gustcluster.Options{
		Dir: c.dir, Binary: cmp.Or(shape.Binary, s.Gust), Home: s.Home, Plain: true, Dev: kind == Gust, DevDir: c.folder(0),
		HostDir:     func(daemon string) string { return c.folder(nodes[daemon]) },
		Supervisors: map[string]string{}, Slots: shape.Slots, Center: shape.Center, More: shape.Conf,
		Env: append([]string{"XDG_CACHE_HOME=" + filepath.Join(c.dir, "cache")}, shape.Env...), // where AwaitArchive finds what this cluster has made
	}
	for i, host := range shape.Hosts {
		o.Supervisors[supervisorName(i)], nodes[supervisorName(i)] = host, i
	}
	var err error
	if c.launcher, err = gustcluster.New(o); err != nil {
		return nil, err
	}
	if shape.Standby {
		return c, c.prepareStandby()
	}
	return c, nil
}

// folder is the directory that supervisor i, and with i = 0 also all other parts, writes to.
func (c *Cluster) folder(i int) string { return filepath.Join(c.dir, fmt.Sprintf("node%d", i)) }

// Supervisors is how many the cluster has.
func (c *Cluster) Supervisors() int { return len(c.shape.Hosts) }

// RunningWorkers returns the workers of all topologies.
func (c *Cluster) RunningWorkers() ([]gustcluster.Worker, error) { return c.launcher.Workers() }

// HostOf returns the host name of a worker's supervisor.
func (c *Cluster) HostOf(w gustcluster.Worker) string { return c.launcher.Supervisors[w.Supervisor] }

// Out is where the spouts of the bench topology write.
func (c *Cluster) Out() string { return filepath.Join(c.dir, "out") }

// Start brings the cluster up, each part when the one before it listens, and
// gives the time from the first exec until getClusterInfo names every supervisor.
func (c *Cluster) Start(ctx context.Context) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, startLimit)
	defer cancel()
	began := time.Now()
	c.began = began
	for _, name := range c.parts() {
		if err := c.startPart(ctx, name, c.launcher.Port(name)); err != nil {
			return 0, fmt.Errorf("start %s: %w", c.Kind, err)
		}
	}
	if err := c.awaitSupervisors(ctx); err != nil {
		return 0, fmt.Errorf("start %s: %w", c.Kind, err)
	}
	return time.Since(began), nil
}

func (c *Cluster) awaitSupervisors(ctx context.Context) error {
	var client *leader.Nimbus
	defer func() {
		if client != nil {
			_ = client.Close()
		}
	}()
	return testbed.Await(ctx, "getClusterInfo with its supervisors", poll, func() (bool, error) {
		for _, p := range c.launcher.Daemons() {
			if err := p.Ended(); err != nil {
				return false, err
			}
		}
		if client == nil {
			var err error
			if client, err = c.Client(ctx); err != nil {
				client = nil
				return false, nil //nolint:nilerr // no leader yet
			}
		}
		info, err := client.GetClusterInfo(ctx)
		if err != nil {
			_ = client.Close()
			client = nil
			return false, nil //nolint:nilerr // the next try has a new connection
		}
		return len(info.Supervisors) == len(c.shape.Hosts), nil
	})
}

// Client connects to Nimbus.
func (c *Cluster) Client(ctx context.Context) (*leader.Nimbus, error) {
	return leader.Dial(ctx, leader.Config{Seeds: []string{"localhost"}, Port: c.launcher.NimbusPort, RPC: c.clientConfig()})
}

// Dial connects to Nimbus without asking for the leader.
func (c *Cluster) Dial(ctx context.Context) (*rpc.Client, error) {
	return rpc.Dial(ctx, fmt.Sprint("localhost:", c.launcher.NimbusPort), c.clientConfig())
}

func (c *Cluster) clientConfig() rpc.ClientConfig {
	return c.shape.Login.Config(rpc.ClientConfig{ConnectTimeout: 10 * time.Second, CallTimeout: 2 * time.Minute, MaxFrame: 64 << 20})
}

// State connects to the cluster state.
func (c *Cluster) State(ctx context.Context) (*cluster.State, error) {
	return cluster.Connect(ctx, cluster.Config{
		Servers: []string{fmt.Sprint("localhost:", c.launcher.ZooKeeperPort)}, Root: "/storm", SessionTimeout: startLimit, ConnectTimeout: startLimit,
	}, zap.NewNop())
}

// Began is when the cluster was started last.
func (c *Cluster) Began() time.Time { return c.began }

// StateMemory is what the keyed states of gust's first supervisor take in shared memory, whether a process has it mapped or not.
func (c *Cluster) StateMemory() (int64, error) { return c.StateMemoryOf(0) }

// StateMemoryOf is StateMemory for supervisor i.
func (c *Cluster) StateMemoryOf(i int) (sum int64, err error) {
	files, err := filepath.Glob(filepath.Join(server.MemoryDir(c.stateDir(i)), "arena-*"))
	if err != nil || len(files) == 0 {
		return 0, fmt.Errorf("look for the memory of states: %d files: %w", len(files), err)
	}
	for _, file := range files {
		var s syscall.Stat_t
		if err := syscall.Stat(file, &s); err != nil {
			return 0, fmt.Errorf("look at the memory of states: %w", err)
		}
		sum += s.Blocks * 512
	}
	return sum, nil
}

// DropStateMemory gives back the shared memory of keyed states, which supervisors keep for their next start. The cluster has stopped.
func (c *Cluster) DropStateMemory() (err error) {
	for i := range c.shape.Hosts {
		err = errors.Join(err, os.RemoveAll(server.MemoryDir(c.stateDir(i))))
	}
	return err
}

// Daemons are the pids of the control plane.
func (c *Cluster) Daemons() []int {
	var pids []int
	for _, p := range c.launcher.Daemons() {
		pids = append(pids, p.PID())
	}
	return pids
}

// Logged counts how often the cluster's first daemon has said something.
func (c *Cluster) Logged(what string) (int, error) {
	first := c.launcher.Daemons()[0]
	text, err := os.ReadFile(first.Log)
	if err != nil {
		return 0, fmt.Errorf("read what %s said: %w", first.Name, err)
	}
	return bytes.Count(text, []byte(what)), nil
}

// LoggedByAll is Logged for all daemons together.
func (c *Cluster) LoggedByAll(what string) (count int, _ error) {
	for _, d := range c.launcher.Daemons() {
		text, err := os.ReadFile(d.Log)
		if err != nil {
			return 0, fmt.Errorf("read the log of %s: %w", d.Name, err)
		}
		count += bytes.Count(text, []byte(what))
	}
	return count, nil
}

// Workers are the pids of the workers, Java's and Go's.
func (c *Cluster) Workers() ([]int, error) {
	java, err := testbed.Workers(c.dir)
	if err != nil {
		return nil, err
	}
	pids, err := goWorkers(c.dir)
	return append(java, pids...), err
}

// WorkersOf are the pids of the worker JVMs of supervisor i.
func (c *Cluster) WorkersOf(i int) ([]int, error) { return testbed.Workers(c.folder(i)) }

// KillSupervisor is kill -9 of supervisor i, which runs as a process of its own.
func (c *Cluster) KillSupervisor(i int) error {
	return c.launcher.Kill(supervisorName(i))
}

// Stop ends the daemons in the reverse order of their start, then the workers.
func (c *Cluster) Stop() error {
	return c.launcher.Stop()
}
