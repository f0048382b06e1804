// SPDX-License-Identifier: Apache-2.0

// This file measures what people and dashboards ask about running topologies. No worker runs: the bench is their supervisors and writes
// their heartbeats.

package measure

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/stats/statstest"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/storm"
)

// The large topology is a chain of components, and has an acker in each worker.
const (
	largeComponents = 14
	largeHint       = 140
	largeWorkers    = 40
	largeExecutors  = largeComponents*largeHint + largeWorkers
	slotsOfEach     = 4
	// beatEvery is how often each worker writes its heartbeat, on both sides.
	beatEvery = 10 * time.Second
	// newRounds is how often the call after all have written is timed.
	newRounds = 15
)

func monitoring() Group {
	return Group{
		ID:   "monitoring",
		Name: "monitoring",
		Rows: append([]report.Row{
			{
				ID: "topology-page", Title: "getTopologyPageInfo, 2,000 executors in 40 workers that each write every 10 s", Stock: "topology-page stock",
				Gust: "topology-page gust", Unit: report.Seconds, Factor: 1.0 / 10, Target: "at most 1/10",
			},
			{
				ID: "topology-page-new", Title: "the same when all heartbeats are new since the last call", Stock: "topology-page-new stock",
				Gust: "topology-page-new gust", Unit: report.Seconds,
			},
			historyRow(),
		}, append(restRows(), paintRows()...)...),
		Measure: func(ctx context.Context, r *Run) error {
			return errors.Join(measureMonitoring(ctx, r), measureREST(ctx, r), r.measurePaint(ctx))
		},
	}
}

func measureMonitoring(ctx context.Context, r *Run) error {
	if err := r.measureHistory(ctx, lifeless()); err != nil || !r.wantsAny("topology-page", "topology-page-new") {
		return err
	}
	for range r.Reps {
		for _, kind := range []rig.Kind{rig.Stock, rig.Three} {
			if r.skips(kind) {
				continue
			}
			err := r.with(ctx, kind, lifeless(), func(c *rig.Cluster) error {
				return r.withLarge(ctx, c, func(l *large) error { return l.timePages(ctx, r, sideOf(kind)) })
			})
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// lifeless is a cluster that does not mind that no supervisor or worker gives a sign of life.
func lifeless() rig.Shape {
	shape := alone()
	shape.Conf = []string{"nimbus.task.launch.secs: 3600", "gust.nimbus.detection.timeout.secs: 3600"}
	return shape
}

// large is a topology of 2,000 executors that is assigned and has heartbeats.
type large struct {
	id      string
	nimbus  *leader.Nimbus
	state   *cluster.State
	workers []largeWorker
}

type largeWorker struct {
	node      string
	port      int64
	executors []*storm.ExecutorSummary
}

// withLarge starts a cluster, gives it a large topology, and calls do.
func (r *Run) withLarge(ctx context.Context, c *rig.Cluster, do func(*large) error) (err error) {
	if _, err := c.Start(ctx); err != nil {
		return err
	}
	l := &large{}
	if l.state, err = c.State(ctx); err != nil {
		return err
	}
	defer l.state.Close()
	if l.nimbus, err = c.Client(ctx); err != nil {
		return err
	}
	defer func() { _ = l.nimbus.Close() }() // nothing is outstanding
	if err := l.submit(ctx, r.Site.Jar); err != nil {
		return err
	}
	if err := l.awaitAssignment(ctx); err != nil {
		return err
	}
	if err := l.allTell(ctx); err != nil {
		return err
	}
	return do(l)
}

func (l *large) submit(ctx context.Context, jar string) error {
	for i := range largeWorkers / slotsOfEach {
		id := fmt.Sprint("supervisor-", i)
		info := &storm.SupervisorInfo{
			TimeSecs: time.Now().Unix(), Hostname: fmt.Sprint("127.0.1.", i+1), AssignmentID: &id, Meta: []int64{6700, 6701, 6702, 6703},
			UptimeSecs: new(int64(1)), Version: new(config.TableVersion), ServerPort: new(int32(1)), UsedPorts: []int64{},
			ResourcesMap: map[string]float64{"memory.mb": 1 << 20, "cpu.pcore.percent": 1 << 20},
		}
		if err := l.state.SetSupervisor(ctx, id, info); err != nil {
			return err
		}
	}
	location, err := upload(ctx, l.nimbus, jar)
	if err != nil {
		return err
	}
	conf := fmt.Sprintf(`{"topology.workers": %d, "topology.acker.executors": %d}`, largeWorkers, largeWorkers)
	if err := l.nimbus.SubmitTopology(ctx, "large", location, conf, chain()); err != nil {
		return fmt.Errorf("submit the large topology: %w", err)
	}
	summary, err := l.nimbus.GetTopologySummaryByName(ctx, "large")
	if err != nil {
		return fmt.Errorf("find the large topology: %w", err)
	}
	l.id = summary.ID
	return nil
}

// chain is a spout and bolts in a row, whose objects are never opened.
func chain() *storm.StormTopology {
	object := &storm.ComponentObject{SerializedJava: []byte{0xac, 0xed, 0, 5}}
	common := func() *storm.ComponentCommon {
		return &storm.ComponentCommon{
			Inputs: map[*storm.GlobalStreamId]*storm.Grouping{}, ParallelismHint: new(int32(largeHint)),
			Streams: map[string]*storm.StreamInfo{"default": {OutputFields: []string{"word"}}},
		}
	}
	t := &storm.StormTopology{
		Spouts: map[string]*storm.SpoutSpec{"spout": {SpoutObject: object, Common: common()}}, Bolts: map[string]*storm.Bolt{},
		StateSpouts: map[string]*storm.StateSpoutSpec{}, StormVersion: new(config.TableVersion),
	}
	for i, before := 1, "spout"; i < largeComponents; i++ {
		bolt := &storm.Bolt{BoltObject: object, Common: common()}
		bolt.Common.Inputs[&storm.GlobalStreamId{ComponentId: before, StreamId: "default"}] = &storm.Grouping{Shuffle: &storm.NullStruct{}}
		before = fmt.Sprint("bolt", i)
		t.Bolts[before] = bolt
	}
	return t
}

func (l *large) awaitAssignment(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	var info *storm.TopologyInfo
	if err := testbed.Await(ctx, "the assignment of the large topology", 200*time.Millisecond, func() (_ bool, err error) {
		info, err = l.nimbus.GetTopologyInfo(ctx, l.id)
		return err == nil && len(info.Executors) == largeExecutors, err
	}); err != nil {
		return err
	}
	page, err := l.nimbus.GetTopologyPageInfo(ctx, l.id, ":all-time", false)
	if err != nil {
		return fmt.Errorf("list the workers: %w", err)
	}
	for _, summary := range page.Workers {
		w := largeWorker{node: summary.GetSupervisorID(), port: int64(summary.GetPort())}
		for _, e := range info.Executors {
			if e.Host == summary.GetHost() && e.Port == summary.GetPort() {
				w.executors = append(w.executors, e)
			}
		}
		l.workers = append(l.workers, w)
	}
	return nil
}

// tell writes a new heartbeat of one worker.
func (l *large) tell(ctx context.Context, w largeWorker) error {
	beat := &storm.ClusterWorkerHeartbeat{StormID: l.id, UptimeSecs: 3600, ExecutorStats: map[*storm.ExecutorInfo]*storm.ExecutorStats{}}
	for _, e := range w.executors {
		beat.ExecutorStats[e.ExecutorInfo] = statstest.Steady(e.ComponentID == "spout", 1+rand.Int64N(1e6), rand.Float64())
	}
	return l.state.SetWorkerBeat(ctx, l.id, w.node, w.port, beat)
}

func (l *large) allTell(ctx context.Context) error {
	for _, w := range l.workers {
		if err := l.tell(ctx, w); err != nil {
			return err
		}
	}
	return nil
}

// page asks for the topology's page, and fails unless all executors are counted in it.
func (l *large) page(ctx context.Context) error {
	page, err := l.nimbus.GetTopologyPageInfo(ctx, l.id, "600", false)
	if err != nil {
		return fmt.Errorf("ask for the page: %w", err)
	}
	for id, bolt := range page.IDToBoltAggStats {
		if bolt.CommonStats.GetNumExecutors() != largeHint || bolt.CommonStats.GetEmitted() == 0 {
			return fmt.Errorf("ask for the page: bolt %s is %v", id, bolt)
		}
	}
	if page.GetNumWorkers() != largeWorkers || len(page.IDToBoltAggStats) != largeComponents-1 {
		return fmt.Errorf("ask for the page: it has %d workers and %d bolts", page.GetNumWorkers(), len(page.IDToBoltAggStats))
	}
	return nil
}

// mean is the mean time of calls in a row, for as long as each worker takes to write once. The writing is not counted.
func (l *large) mean(ctx context.Context, call func(context.Context) error) (time.Duration, error) {
	var spent time.Duration
	calls, told := 0, 0
	for ; spent < beatEvery; calls++ {
		for ; spent*largeWorkers >= time.Duration(told)*beatEvery; told++ {
			if err := l.tell(ctx, l.workers[told]); err != nil {
				return 0, err
			}
		}
		began := time.Now()
		if err := call(ctx); err != nil {
			return 0, err
		}
		spent += time.Since(began)
	}
	return spent / time.Duration(calls), nil
}

func (l *large) timePages(ctx context.Context, r *Run, side string) (err error) {
	var steady time.Duration
	for range 2 { // the first warms up
		if steady, err = l.mean(ctx, l.page); err != nil {
			return err
		}
	}
	r.Samples.AddTime("topology-page "+side, steady)
	var afterAll []float64
	for range newRounds {
		if err := l.allTell(ctx); err != nil {
			return err
		}
		began := time.Now()
		if err := l.page(ctx); err != nil {
			return err
		}
		afterAll = append(afterAll, time.Since(began).Seconds())
	}
	r.Samples.Add("topology-page-new "+side, report.Median(afterAll))
	r.Say("%s: getTopologyPageInfo takes %s, and %.1f ms when all heartbeats are new", side, steady, 1000*report.Median(afterAll))
	return nil
}
