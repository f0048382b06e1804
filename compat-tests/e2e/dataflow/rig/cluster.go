// SPDX-License-Identifier: Apache-2.0

// This file runs in the test's process. It starts a cluster, submits the test binary to it, and injects faults.

package rig

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi/replica"
)

const (
	// trapsSetting names the directory in which a file is a trap for the step of that name.
	trapsSetting = "TRAPS"
	// patience limits each wait.
	patience = 2 * time.Minute
)

// Options say what a cluster consists of.
type Options struct {
	// Supervisors are the names of the machines, which have two slots each. A name that is a loopback address is also the host name.
	Supervisors []string
	// Power puts the daemons' files on a disk whose power can be cut.
	Power bool
	// More are further lines of every storm.yaml.
	More []string
	// Adjust, if not nil, may change the launcher's options.
	Adjust func(*gustcluster.Options)
}

// Cluster is a running site. Its methods fail the test on any error.
type Cluster struct {
	*gustcluster.Site

	t      *testing.T
	traps  string
	memory map[string]string // the directory of each supervisor's shared memory
	disk   *testbed.PowerDisk
}

// Start starts a cluster that lasts until the test ends.
func Start(t *testing.T, o Options) *Cluster {
	t.Helper()
	c := &Cluster{t: t, traps: t.TempDir(), memory: map[string]string{}}
	options := gustcluster.Options{
		Dir: t.TempDir(), Slots: 2, More: append([]string{"gust.worker.cds.enabled: false"}, o.More...),
		Supervisors: map[string]string{}, MoreOf: map[string][]string{}, Local: map[string]string{},
	}
	for _, name := range o.Supervisors {
		memory, err := os.MkdirTemp("/dev/shm", "gust-machine-") //nolint:usetesting // it must be on a tmpfs
		c.Must(err)
		t.Cleanup(func() { c.Must(os.RemoveAll(memory)) })
		c.memory[name], options.Supervisors[name], options.MoreOf[name] = memory, "localhost", []string{`gust.state.dir: "` + memory + `"`}
		if net.ParseIP(name).IsLoopback() {
			options.Supervisors[name] = name
		}
	}
	if o.Power {
		c.disk = testbed.NewPowerDisk(t)
		for _, name := range append([]string{gustcluster.ZooKeeper, gustcluster.Nimbus}, o.Supervisors...) {
			options.Local[name] = filepath.Join(c.disk.Dir, name)
		}
	}
	if o.Adjust != nil {
		o.Adjust(&options)
	}
	c.Site = gustcluster.Prepare(t, options)
	t.Cleanup(func() {
		if t.Failed() {
			c.printLogs()
		}
		c.Must(c.Stop())
	})
	c.Must(c.Start(t.Context()))
	return c
}

// For returns the same cluster for use in a subtest.
func (c *Cluster) For(t *testing.T) *Cluster {
	t.Helper()
	sub := *c
	sub.t = t
	return &sub
}

// printLogs adds the ends of all logs to the test's output.
func (c *Cluster) printLogs() {
	daemons, _ := filepath.Glob(filepath.Join(c.Dir, "*.out")) // the patterns are valid
	workers, _ := filepath.Glob(filepath.Join(c.Dir, "logs", "*", "workers-artifacts", "*", "*", "worker.*[gt]"))
	for _, path := range slices.Concat(daemons, workers) {
		c.t.Logf("%s:\n%s", path, testbed.Tail(path))
	}
}

// Must fails the test unless err is nil.
func (c *Cluster) Must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// Await waits until a condition holds.
func (c *Cluster) Await(what string, holds func() bool) {
	c.t.Helper()
	c.AwaitEvery(10*time.Millisecond, what, holds)
}

// AwaitEvery is Await for a condition that is too costly to check often.
func (c *Cluster) AwaitEvery(period time.Duration, what string, holds func() bool) {
	c.t.Helper()
	testbed.Poll{Limit: patience, Every: period}.Until(c.t, what, holds)
}

// Submit submits the test binary to the cluster, with settings for Setting and further arguments for "gust submit".
func (c *Cluster) Submit(name string, settings map[string]string, args ...string) error {
	all := map[string]string{trapsSetting: c.traps}
	maps.Copy(all, settings)
	return Submit(c.t.Context(), c.Site, name, all, args...)
}

// Submit submits the test binary to any site with today's gust. The error has the command's output.
func Submit(ctx context.Context, s *gustcluster.Site, name string, settings map[string]string, args ...string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	gust, err := testbed.Binary()
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, gust, append([]string{"submit", self, "--name", name}, args...)...)
	cmd.Env = append(cmd.Environ(), "STORM_CONF_DIR="+filepath.Join(s.Dir, "conf"))
	for key, value := range settings {
		cmd.Env = append(cmd.Env, settingPrefix+key+"="+value)
	}
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("gust submit: %w: %s", err, out)
	}
	return nil
}

// StateCommand runs "gust state" with arguments.
func (c *Cluster) StateCommand(args ...string) {
	c.t.Helper()
	c.Must(c.TryStateCommand(args...))
}

// TryStateCommand is StateCommand for one that may fail. The error has its output.
func (c *Cluster) TryStateCommand(args ...string) error {
	c.t.Helper()
	gust, err := testbed.Binary()
	c.Must(err)
	cmd := exec.CommandContext(c.t.Context(), gust, append([]string{"state"}, args...)...)
	cmd.Env = append(cmd.Environ(), "STORM_CONF_DIR="+filepath.Join(c.Dir, "conf"))
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%v: %w\n%s", args, err, out)
	}
	return nil
}

// Kill kills a job, and waits until its workers have ended.
func (c *Cluster) Kill(name string) {
	c.t.Helper()
	c.Must(c.KillTopology(c.t.Context(), name))
	c.Await("the workers of "+name+" to end", func() bool { return len(c.WorkersNamed(name)) == 0 })
}

// WorkersNamed returns the running workers of the job with that name.
func (c *Cluster) WorkersNamed(name string) []gustcluster.Worker {
	c.t.Helper()
	workers, err := c.Workers()
	c.Must(err)
	return slices.DeleteFunc(workers, func(w gustcluster.Worker) bool { return !strings.HasPrefix(w.Topology, name+"-") })
}

// Trap stops the first worker that reaches a step from now on. The returned function reports that worker once there is one. The test
// must then kill it, since it cannot continue.
func (c *Cluster) Trap(step Step) (caught func() (gustcluster.Worker, bool)) {
	c.t.Helper()
	trap := filepath.Join(c.traps, string(step))
	c.Must(os.WriteFile(trap, nil, 0o600))
	return func() (gustcluster.Worker, bool) {
		c.t.Helper()
		marks, _ := filepath.Glob(trap + ".*") // the pattern is valid
		if len(marks) == 0 {
			return gustcluster.Worker{}, false
		}
		c.Must(os.Remove(marks[0]))
		workers, err := c.Workers()
		c.Must(err)
		at := slices.IndexFunc(workers, func(w gustcluster.Worker) bool { return "."+strconv.Itoa(w.PID) == filepath.Ext(marks[0]) })
		if at < 0 {
			c.t.Fatalf("the worker that left %s is gone", marks[0])
		}
		return workers[at], true
	}
}

// StopAt returns the first worker that reaches a step, stopped.
func (c *Cluster) StopAt(step Step) (w gustcluster.Worker) {
	c.t.Helper()
	caught := c.Trap(step)
	c.Await("a worker to reach "+string(step), func() (ok bool) {
		w, ok = caught()
		return ok
	})
	return w
}

// StopInRecovery causes recoveries until a worker reaches a step of one, and returns that worker, stopped. outputs counts the job's
// committed results, by which it tells that a recovery has passed without that step.
func (c *Cluster) StopInRecovery(step Step, outputs func() int) (w gustcluster.Worker) {
	c.t.Helper()
	cause := Step("before-state-prepare")
	if strings.HasSuffix(string(step), "commit") {
		cause = "before-state-commit"
	}
	var caught func() (gustcluster.Worker, bool)
	for found := false; !found; {
		first := c.StopAt(cause)
		if caught == nil {
			caught = c.Trap(step)
		}
		c.Must(first.Kill())
		for range 3 { // the other workers may still commit once, and the recovery may complete another commit
			before := outputs()
			c.Await("a worker to reach "+string(step), func() bool {
				if !found {
					w, found = caught()
				}
				return found || outputs() > before
			})
		}
	}
	return w
}

// States returns the cluster's records and inventories of keyed state, until the test ends.
func (c *Cluster) States() *statestore.Store {
	c.t.Helper()
	session, err := c.State(c.t.Context())
	c.Must(err)
	c.t.Cleanup(session.Close)
	return statestore.New(session)
}

// AwaitReplicas waits until every shard of every state is on two running supervisors, so that any one machine may be lost.
func (c *Cluster) AwaitReplicas() {
	c.t.Helper()
	states, running := c.States(), map[replica.Peer]bool{}
	for name := range c.Supervisors {
		if c.Daemon(name).Ended() == nil {
			id, err := c.SupervisorID(name)
			c.Must(err)
			running[replica.Peer(id)] = true
		}
	}
	c.Await("a replica of each shard", func() bool {
		records, _, err := states.Records(c.t.Context())
		c.Must(err)
		return !slices.ContainsFunc(records, func(r statestore.Record) bool { return !isReplicated(r.Config, running) })
	})
}

// isReplicated reports whether a state's primary runs, and each of its shards has a complete replica on a running supervisor.
func isReplicated(config replica.Config, running map[replica.Peer]bool) bool {
	if !config.Opened || !running[config.Owner] {
		return false
	}
	for _, hosts := range config.Copies {
		if !slices.ContainsFunc(hosts, func(p replica.Peer) bool { return running[p] }) {
			return false
		}
	}
	return len(config.Copies) > 0
}

// Memory returns the directory of a supervisor's shared memory.
func (c *Cluster) Memory(supervisor string) string { return c.memory[supervisor] }

// Lose takes a machine away. All its processes are killed, and nothing is left of its disk and its memory.
func (c *Cluster) Lose(supervisor string) {
	c.t.Helper()
	c.Daemon(supervisor).Kill()
	workers, err := c.Workers()
	c.Must(err)
	for _, w := range workers {
		if w.Supervisor == supervisor {
			c.Must(w.Kill())
		}
	}
	c.Must(errors.Join(os.RemoveAll(c.memory[supervisor]), os.RemoveAll(c.LocalDir(supervisor))))
}

// CutPower ends all processes, loses all memory and whatever has not been synced, and then starts the cluster again.
func (c *Cluster) CutPower() {
	c.t.Helper()
	c.disk.Cut()
	c.Must(c.Crash())
	for _, memory := range c.memory {
		c.Must(os.RemoveAll(memory))
	}
	c.disk.Reboot()
	c.Must(c.Start(c.t.Context()))
}
