// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file takes over a whole stock cluster, daemon by daemon, and hands it back.

package mixednimbus_test

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/zktest"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	second     = "nimbus-2"
	supervisor = "supervisor-a"
	drpc       = "drpc"
	limit      = 4 * time.Minute
)

// production is a cluster with two Nimbuses on an ensemble, the resource-aware scheduler, DRPC and two topologies.
type production struct {
	*gustcluster.Site
	ports  gustcluster.DRPCPorts
	server *testbed.Process // of DRPC
	steady *gustcluster.Steady
}

func startProduction(t *testing.T) *production {
	t.Helper()
	testbed.Need(t, testbed.Stock)
	zktest.Need(t)
	gustcluster.Need(t, testbed.JVMBudget)
	ensemble, err := zktest.StartEnsemble(t.Context(), t.TempDir())
	testbed.Must(t, err)
	t.Cleanup(ensemble.Stop)
	p := &production{}
	p.ports, err = gustcluster.NewDRPCPorts()
	testbed.Must(t, err)
	p.Site = gustcluster.Prepare(t, gustcluster.Options{
		Dir: t.TempDir(), Ensemble: ensemble, Center: "127.0.0.21", Standbys: map[string]string{second: "127.0.0.22"},
		Supervisors: map[string]string{supervisor: "localhost"}, Slots: 4,
		Stock: map[string]bool{gustcluster.Nimbus: true, second: true, supervisor: true, drpc: true},
		More: append(p.ports.Conf("localhost"), "storm.scheduler: org.apache.storm.scheduler.resource.ResourceAwareScheduler",
			"topology.min.replication.count: 2", "topology.worker.max.heap.size.mb: 2048", "supervisor.memory.capacity.mb: 8192",
			"nimbus.monitor.freq.secs: 2", "nimbus.code.sync.freq.secs: 2", `topology.worker.logwriter.childopts: "-Xmx16m -XX:+UseSerialGC -XX:TieredStopAtLevel=1"`),
		// Storm's Nimbus listens on all addresses, so two on one machine need two ports. Clients learn this one from the first Nimbus.
		MoreOf: map[string][]string{second: {fmt.Sprint("nimbus.thrift.port: ", testbed.Port(t))}},
	})
	t.Cleanup(func() {
		if t.Failed() {
			logs, _ := filepath.Glob(filepath.Join(p.Dir, "logs", "*", "*.log"))
			for _, log := range logs {
				t.Logf("%s:\n%s", log, testbed.Tail(log))
			}
		}
		testbed.Must(t, p.Stop())
	})
	testbed.Must(t, p.Start(t.Context()))
	p.startDRPC(t)
	p.steady = p.NewSteady("steady", 1)
	testbed.Must(t, p.steady.Submit(t.Context()))
	testbed.Must(t, p.JavaSubmit(t.Context(), "org.gust.compat.DrpcLinear", "shout", p.Dir))
	return p
}

func (p *production) startDRPC(t *testing.T) {
	t.Helper()
	var err error
	if p.Stock[drpc] {
		p.server, err = gustcluster.StartStockDRPC(t.Context(), t.TempDir(), p.ports.Calls, p.ports.Conf("localhost")...)
	} else {
		p.server, err = gustcluster.StartGustDRPC(t.Context(), t.TempDir(), "127.0.0.1", p.ports.Conf("localhost")...)
	}
	testbed.Must(t, err)
	t.Cleanup(p.server.Kill)
}

// swap stops a daemon as an operator does, and starts the other system's in its place.
func (p *production) swap(t *testing.T, name string) {
	t.Helper()
	p.Stock[name] = !p.Stock[name]
	if name == drpc {
		p.server.Stop()
		p.startDRPC(t)
		return
	}
	p.Daemon(name).Stop()
	testbed.Must(t, p.StartDaemon(t.Context(), name))
}

// await retries a step while daemons are still finding each other.
func await(t *testing.T, what string, try func(context.Context) error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit) // It ends a call that hangs.
	defer cancel()
	testbed.Poll{Limit: limit, Every: time.Second}.Retry(t, what, func() error { return try(ctx) })
}

// works checks that both topologies serve, that both Nimbuses have their code, and that the scheduler reports them as placed.
func (p *production) works(t *testing.T) {
	t.Helper()
	testbed.Must(t, p.steady.Flow(t.Context(), 200, limit))
	await(t, "a DRPC call", func(ctx context.Context) error {
		conn, err := rpc.Dial(ctx, fmt.Sprint("127.0.0.1:", p.ports.Calls), rpc.ClientConfig{CallTimeout: 30 * time.Second})
		if err != nil {
			return err
		}
		defer func() { _ = conn.Close() }()
		got, err := storm.NewDistributedRPCClient(conn).Execute(ctx, "shout", "a")
		if err == nil && got != "a!" {
			t.Fatalf("the function answers %q", got)
		}
		return err
	})
	await(t, "two placed topologies with two replicas", func(ctx context.Context) error {
		// Storm's standby exits if Storm's leader fails its createStateInZookeeper, which can happen during a submit. Operators restart it.
		if p.Stock[gustcluster.Nimbus] && p.Stock[second] && p.Daemon(second).Ended() != nil {
			t.Log("restarting Storm's standby")
			testbed.Must(t, p.StartDaemon(ctx, second))
		}
		return p.Ask(ctx, func(ctx context.Context, nimbus *leader.Nimbus) error {
			all, err := nimbus.GetTopologySummaries(ctx)
			if err == nil && (len(all) != 2 || slices.ContainsFunc(all, func(s *storm.TopologySummary) bool {
				return s.GetReplicationCount() != 2 || s.NumWorkers != 1 || s.GetAssignedCPU() == 0 || strings.Contains(s.GetSchedStatus(), "Not enough")
			})) {
				err = fmt.Errorf("the topologies are %v", all)
			}
			return err
		})
	})
}

func TestTakeOverAndHandBack(t *testing.T) {
	p := startProduction(t)
	p.works(t)
	workers, err := p.Workers()
	testbed.Must(t, err)
	// The order makes each kind of Nimbus a standby of the other kind, and its successor.
	for _, name := range []string{second, gustcluster.Nimbus, drpc, supervisor, gustcluster.Nimbus, second, supervisor, drpc} {
		p.swap(t, name)
		p.works(t)
		leading, err := p.Leader(t.Context())
		testbed.Must(t, err)
		t.Logf("swapped %s: Storm's daemons are %v, and %s leads", name, p.Stock, leading)
		now, err := p.Workers()
		testbed.Must(t, err)
		if diff := cmp.Diff(workers, now); diff != "" {
			t.Fatalf("workers have changed with %s (-before +after):\n%s", name, diff)
		}
	}
	tally, err := p.steady.Tally()
	testbed.Must(t, err)
	testbed.Must(t, tally.Check())
	if len(tally.Opens) != 1 || len(tally.Failed) > 0 {
		t.Errorf("the spout was opened %d times, and %d tuples failed", len(tally.Opens), len(tally.Failed))
	}
}
