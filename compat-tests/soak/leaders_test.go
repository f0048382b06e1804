// SPDX-License-Identifier: Apache-2.0

//go:build soak

// This file is the long run of three Nimbuses on an ensemble, with 50 topologies, a DRPC server, Java plug-ins and a second site.

package soak

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/zktest"
	"github.com/gust-stream/gust/thrift/leader"
)

const (
	topologies = 50
	// leaderGrowth bounds what a daemon's data may gain after the first quarter of the run, over the most that its kind had until then.
	leaderGrowth = 16 << 20
)

// fleet is the cluster under test.
type fleet struct {
	*gustcluster.Site
	random   *rand.Rand
	ensemble *zktest.Ensemble
	links    map[string]*zktest.Proxy // from each Nimbus to the ensemble
	peer     *gustcluster.Site        // the other site of the slides
	drpc     *testbed.Process
	ports    gustcluster.DRPCPorts
	out      string // where the spouts count their acks
	project  string // the topology's files

	workers map[string]int // the pid of each topology's worker, by name
	touched string         // the topology whose worker the round may replace
	blobs   []string       // what the user's blob may hold: the last acknowledged content, and later ones with an unknown outcome
	serial  int
}

// TestLeaders fails Nimbuses and ZooKeeper while commands are in flight.
func TestLeaders(t *testing.T) {
	seed := *given.seed
	if seed == 0 {
		seed = rand.Uint64()
	}
	t.Logf("-soak.seed=%d", seed)
	f := newFleet(t, seed)
	faults := map[string]func(context.Context) error{
		"kill the leader": f.killLeader, "pause the leader": f.pauseLeader, "partition the leader": f.partitionLeader, "lose a disk": f.loseDisk,
		"kill a member": f.killMember, "freeze a member": f.freezeMember, "lose the quorum": f.loseQuorum, "bad DRPC clients": f.abuseDRPC,
		"bad plug-ins": f.abuseScheduler,
	}
	commands := map[string]func(context.Context) error{
		"submit": f.submitBrief, "update a blob": f.updateBlob, "rebalance": f.rebalance, "move": f.move, "slide": f.slide,
	}
	nextFault, nextCommand := deal(f.random, faults), deal(f.random, commands)
	done, early, late := map[string]int{}, map[string]int64{}, map[string]int64{}
	for began := time.Now(); time.Since(began) < *given.length; {
		fault, command := nextFault(), nextCommand()
		t.Logf("%v: %s during %s", time.Since(began).Round(time.Second), fault, command)
		peaks := late
		if time.Since(began) < *given.length/4 {
			peaks = early
		}
		if err := errors.Join(f.round(t.Context(), faults[fault], commands[command]), f.weigh(peaks)); err != nil {
			t.Fatalf("%s during %s (-soak.seed=%d, rounds so far %v): %v", fault, command, seed, done, err)
		}
		done[fault]++
	}
	t.Logf("rounds %v; peak bytes in the first quarter %v, and later %v", done, early, late)
	for kind, peak := range late {
		if peak > early[kind]+leaderGrowth {
			t.Errorf("%s has grown from %d to %d MiB", kind, early[kind]>>20, peak>>20)
		}
	}
}

func pick[T any](random *rand.Rand, among []T) T { return among[random.IntN(len(among))] }

// deal returns a function that yields the names in random order, and repeats none until it has yielded all. Even a short run thus has each.
func deal[T any](random *rand.Rand, among map[string]T) func() string {
	var left []string
	return func() (name string) {
		if len(left) == 0 {
			left = slices.Sorted(maps.Keys(among))
			random.Shuffle(len(left), func(i, j int) { left[i], left[j] = left[j], left[i] })
		}
		name, left = left[0], left[1:]
		return name
	}
}

func newFleet(t *testing.T, seed uint64) *fleet {
	t.Helper()
	zktest.Need(t)
	gustcluster.Need(t, testbed.JVMBudget)
	f := &fleet{random: rand.New(rand.NewPCG(seed, 0)), links: map[string]*zktest.Proxy{}, out: t.TempDir(), project: t.TempDir()}
	var err error
	f.ensemble, err = zktest.StartEnsemble(t.Context(), t.TempDir())
	testbed.Must(t, err)
	t.Cleanup(f.ensemble.Stop)
	f.ports, err = gustcluster.NewDRPCPorts()
	testbed.Must(t, err)
	f.drpc, err = gustcluster.StartGustDRPC(t.Context(), t.TempDir(), "127.0.0.1", append(f.ports.Conf("localhost"), "drpc.request.timeout.secs: 2")...)
	testbed.Must(t, err)
	t.Cleanup(f.drpc.Stop)
	plugin, federation := compilePlugins(t), f.startPeer(t)
	own := map[string][]string{}
	for _, name := range []string{gustcluster.Nimbus, "nimbus-2", "nimbus-3"} {
		f.links[name] = zktest.StartProxy(t, f.ensemble.Servers()...)
		host, port, _ := strings.Cut(f.links[name].Addr, ":")
		own[name] = append([]string{"storm.zookeeper.servers: [" + host + "]", "storm.zookeeper.port: " + port}, plugin...)
	}
	f.Site = gustcluster.Prepare(t, gustcluster.Options{
		Dir: t.TempDir(), Ensemble: f.ensemble, Center: "127.0.0.21", Standbys: map[string]string{"nimbus-2": "127.0.0.22", "nimbus-3": "127.0.0.23"},
		Supervisors: map[string]string{supA: "localhost", supB: "127.0.0.2"}, Slots: topologies, MoreOf: own,
		More: append(federation, "storm.zookeeper.session.timeout: 10000", "nimbus.topology.blobstore.deletion.delay.ms: 5000",
			"gust.gateway.host: 127.0.0.21", "supervisor.memory.capacity.mb: 65536", "supervisor.cpu.capacity: 6400"),
	})
	t.Cleanup(func() {
		for _, name := range append(f.Nimbuses(), supA, supB, gustcluster.Gateway) {
			if t.Failed() {
				t.Logf("end of %s:\n%s", name, testbed.Tail(filepath.Join(f.Dir, name+".out")))
			}
		}
		testbed.Must(t, f.Stop())
	})
	testbed.Must(t, copyProject(f.project))
	testbed.Must(t, f.Start(t.Context()))
	testbed.Must(t, f.StartDaemon(t.Context(), gustcluster.Gateway))
	testbed.Must(t, f.submit(t.Context(), sliding, "-c", `gust.topology.sites={"*": "eu"}`))
	for i := 1; i < topologies; i++ {
		testbed.Must(t, f.submit(t.Context(), fmt.Sprint("t", i)))
	}
	f.blobs = []string{"first"}
	testbed.Must(t, f.PutBlob(t.Context(), gustcluster.UsersBlob, []byte(f.blobs[0]), false))
	testbed.Must(t, f.settle(t.Context()))
	return f
}

// gust runs a client command.
func (f *fleet) gust(ctx context.Context, args ...string) error {
	cmd := exec.CommandContext(ctx, f.Binary, args...)
	cmd.Env = append(os.Environ(), "STORM_CONF_DIR="+filepath.Join(f.Dir, "conf"))
	out, err := cmd.CombinedOutput()
	if err != nil {
		return fmt.Errorf("gust %s: %w: %s", strings.Join(args, " "), err, out)
	}
	return nil
}

func (f *fleet) submit(ctx context.Context, name string, more ...string) error {
	return f.gust(ctx, append([]string{"submit", filepath.Join(f.project, "trickle.yaml"), "--name", name, "-c", "test.out=" + f.out}, more...)...)
}

// round starts a command, causes a fault a random moment later, and checks the cluster when both are over.
func (f *fleet) round(ctx context.Context, fault, command func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, 5*limit)
	defer cancel()
	f.serial++
	f.touched = fmt.Sprint("t", 1+f.random.IntN(topologies-1))
	delay := time.After(time.Duration(f.random.IntN(300)) * time.Millisecond)
	commanded := make(chan error, 1)
	go func() { commanded <- command(ctx) }()
	<-delay
	if err := errors.Join(fault(ctx), <-commanded); err != nil {
		return err
	}
	return f.settle(ctx)
}

// settle waits until there is one leader, all blobs have three replicas, and each topology acks on one worker. No worker but the
// touched topology's and the sliding one's may have been replaced.
func (f *fleet) settle(ctx context.Context) error {
	if _, err := f.Leader(ctx); err != nil {
		return err
	}
	if err := eventually(ctx, "complete replicas", f.checkStored); err != nil {
		return err
	}
	before := f.acks()
	var workers map[string]int
	err := eventually(ctx, "one acking worker for each topology", func(context.Context) (err error) {
		for name, size := range f.acks() {
			if size <= before[name] {
				return errors.New(name + " does not ack")
			}
		}
		workers, err = f.workersByName()
		return err
	})
	for name, pid := range f.workers {
		if err == nil && name != f.touched && name != sliding && workers[name] != pid {
			err = fmt.Errorf("the worker of %s was replaced", name)
		}
	}
	f.workers = workers
	return err
}

func eventually(ctx context.Context, what string, try func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	var last error
	if err := testbed.Await(ctx, what, 500*time.Millisecond, func() (bool, error) { last = try(ctx); return last == nil, nil }); err != nil {
		return errors.Join(err, last)
	}
	return nil
}

func (f *fleet) acks() map[string]int64 {
	sizes := map[string]int64{}
	for i := range topologies {
		name := fmt.Sprint("t", i)
		sizes[name] = 0
		if info, err := os.Stat(filepath.Join(f.out, name)); err == nil {
			sizes[name] = info.Size()
		}
	}
	return sizes
}

func (f *fleet) workersByName() (map[string]int, error) {
	all, err := f.Workers()
	if err == nil && len(all) != topologies {
		err = fmt.Errorf("%d workers run", len(all))
	}
	pids := map[string]int{}
	for _, w := range all {
		name, _, _ := strings.Cut(w.Topology, "-")
		pids[name] = w.PID
	}
	if err == nil && len(pids) != topologies {
		err = fmt.Errorf("only %d topologies have a worker", len(pids))
	}
	return pids, err
}

// checkStored fails unless all topologies and the user's blob are there, on every Nimbus.
func (f *fleet) checkStored(ctx context.Context) error {
	err := f.Ask(ctx, func(ctx context.Context, nimbus *leader.Nimbus) error {
		all, err := nimbus.GetTopologySummaries(ctx)
		if err == nil && len(all) != topologies {
			err = fmt.Errorf("%d topologies are listed", len(all))
		}
		for _, t := range all {
			if t.GetReplicationCount() != 3 || t.Status != "ACTIVE" {
				err = fmt.Errorf("%s is %s, with %d replicas", t.Name, t.Status, t.GetReplicationCount())
			}
		}
		return err
	})
	var contents []string
	for _, name := range f.Nimbuses() {
		files, _ := filepath.Glob(filepath.Join(f.LocalDir(name), "blobs", "*", "data_"+gustcluster.UsersBlob, "data"))
		content, fault := os.ReadFile(strings.Join(files, ""))
		contents, err = append(contents, string(content)), errors.Join(err, fault)
	}
	if err == nil && (len(slices.Compact(slices.Clone(contents))) != 1 || !slices.Contains(f.blobs, contents[0])) {
		err = fmt.Errorf("the Nimbuses have %q as the user's blob, which must be one of %q", contents, f.blobs)
	}
	if err == nil {
		f.blobs = contents[:1]
	}
	return err
}

// weigh records the highest memory of each kind of daemon.
func (f *fleet) weigh(peaks map[string]int64) error {
	kinds := map[*testbed.Process]string{f.drpc: "drpc", f.Daemon(supA): "supervisor", f.Daemon(supB): "supervisor", f.Daemon(gustcluster.Gateway): "gateway"}
	for _, name := range f.Nimbuses() {
		kinds[f.Daemon(name)] = "nimbus"
	}
	for process, kind := range kinds {
		size, err := process.DataMemory()
		if err != nil {
			return err
		}
		peaks[kind] = max(peaks[kind], size)
	}
	return nil
}
