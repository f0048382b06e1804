// SPDX-License-Identifier: Apache-2.0

package patience

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/state/discovery"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

func java(classes string) *storm.ComponentObject {
	return &storm.ComponentObject{SerializedJava: []byte(classes)}
}

func counting(kept bool) *discovery.Component {
	return &discovery.Component{Results: []string{"counts"}, Fields: []discovery.Field{{Path: "counts", Kept: kept}, {Path: "meter"}}}
}

func TestStakes(t *testing.T) {
	t.Parallel()
	shell := &storm.ComponentObject{Shell: &storm.ShellComponent{}}
	clean := &discovery.Component{Fields: []discovery.Field{{Path: "meter"}}}
	provider := config.Conf{config.TopologyStateProvider: "io.github.guststream.state.KeyValueStateProvider"}
	onGo := config.Conf{config.GustTopologyEngines: map[string]any{"c": "go"}}
	for name, tt := range map[string]struct {
		object                  *storm.ComponentObject
		found                   *discovery.Component
		conf                    config.Conf
		keyed, byDefault, early bool
		reason                  string
	}{
		"Unkept":          {object: java(""), found: counting(false), reason: "its field counts is not kept"},
		"Kept":            {object: java(""), found: counting(true), keyed: true, early: true, reason: "are kept"},
		"NoResults":       {object: java(""), found: clean, early: true, reason: "no results"},
		"Pending":         {object: java(""), reason: "not analysed it yet"},
		"NoJava":          {object: java(""), found: &discovery.Component{Error: "no Java"}, reason: "no Java"},
		"Window":          {object: java(""), found: &discovery.Component{Refusal: "it is windowed"}, reason: "windowed"},
		"Trident":         {object: java(tridentPackage), found: &discovery.Component{}, keyed: true, reason: "Trident"},
		"NoReplica":       {object: java(""), found: counting(true), keyed: true, conf: config.Conf{config.GustStateCopies: int64(0)}, reason: "no replica"},
		"StateInMemory":   {object: java(statefulExecutor), found: clean, reason: "only in memory"},
		"KeyValueState":   {object: java(statefulExecutor), found: clean, conf: provider, keyed: true, early: true},
		"StateAndAField":  {object: java(statefulExecutor), found: counting(false), conf: provider, keyed: true, reason: "counts"},
		"Python":          {object: shell, reason: "no keyed state"},
		"KeyedPython":     {object: shell, keyed: true, early: true},
		"WrappedPython":   {object: java(shellBolt), found: clean, reason: "no keyed state"},
		"KeyedOnGo":       {object: java(shellBolt), conf: onGo, keyed: true, early: true},
		"Key":             {object: shell, conf: config.Conf{config.GustTopologyReplaceEarly: true}, early: true, reason: config.GustTopologyReplaceEarly},
		"KeyOfNimbus":     {object: shell, byDefault: true, early: true},
		"KeyOfNimbusLost": {object: shell, byDefault: true, conf: config.Conf{config.GustTopologyReplaceEarly: false}},
	} {
		user := &storm.StormTopology{Bolts: map[string]*storm.Bolt{"c": {BoltObject: tt.object, Common: &storm.ComponentCommon{}}}}
		f := facts{
			Topology: &model.Topology{Code: &model.Code{Conf: tt.conf, User: user}}, earlyByDefault: tt.byDefault,
			hasKeyedState: func(string) bool { return tt.keyed },
		}
		if tt.found != nil {
			f.report = &discovery.Report{Components: map[string]*discovery.Component{"c": tt.found}}
		}
		if got := f.stakes()["c"]; got.Early != tt.early || !strings.Contains(got.Reason, tt.reason) {
			t.Errorf("%s: %+v, want early %t and %q", name, got, tt.early, tt.reason)
		}
	}
}

func TestKafkaSpoutsAndDataflowsNeedNoAnalysis(t *testing.T) {
	t.Parallel()
	user := &storm.StormTopology{Spouts: map[string]*storm.SpoutSpec{
		"kafka": {SpoutObject: java("org.apache.storm.kafka.spout.KafkaSpoutConfig")}, "other": {SpoutObject: java("")},
	}}
	f := facts{Topology: &model.Topology{Code: &model.Code{Conf: config.Conf{}, User: user}}, hasKeyedState: func(string) bool { return false }}
	if stakes := f.stakes(); !stakes["kafka"].Early || stakes["other"].Early {
		t.Errorf("the stakes of the spouts are %+v", stakes)
	}
	f.Code.Conf[config.GustTopologyWorkerEngine] = topology.DataflowEngine
	f.Replicas = 1
	if stakes := f.stakes(); !stakes["other"].Early {
		t.Errorf("the stakes of a dataflow are %+v", stakes)
	}
}

// others stands for the other parts of a leader whose cluster has no keyed state.
type others struct{}

func (others) Ready() bool { return true }

func (others) AssertLeader() error { return nil }

func (others) Times(*model.Topology) (early, late time.Duration) {
	return 5 * time.Second, 30 * time.Second
}

func (others) StatefulComponents() func(*model.Topology, string) bool { return nil }

// newJudge returns a Judge whose analysis finds that the bolt of its topology counts, in a field that any gust.state.fields keeps.
func newJudge() (*Judge, *model.Topology) {
	user := &storm.StormTopology{Bolts: map[string]*storm.Bolt{"count": {BoltObject: java(""), Common: &storm.ComponentCommon{}}}}
	t := &model.Topology{ID: "wc-1-1", Base: &storm.StormBase{Name: "wc"}, Code: &model.Code{User: user}, Assignment: storm.NewAssignment()}
	m := model.New("")
	m.Load([]*model.Topology{t}, map[string]*storm.SupervisorInfo{"a": {}, "b": {}}, time.Now())
	j := New(Config{})
	j.Deps = Deps{Model: m, Detector: others{}, Leader: others{}, Replication: others{}, Log: zap.NewNop(), Now: time.Now}
	j.Discover = func(_ context.Context, in discovery.Input) discovery.Report {
		return discovery.Report{Components: map[string]*discovery.Component{"count": counting(in.Conf.Has(config.GustStateFields))}}
	}
	return j, t
}

func TestATopologyIsAnalysedUnaskedAndAgainAfterAChange(t *testing.T) {
	t.Parallel()
	j, wc := newJudge()
	var runs atomic.Int32
	discover := j.Discover
	j.Discover = func(ctx context.Context, in discovery.Input) discovery.Report {
		runs.Add(1)
		return discover(ctx, in)
	}
	var running sync.WaitGroup
	running.Go(func() { _ = j.Run(t.Context()) })
	t.Cleanup(running.Wait)
	testbed.Poll{Limit: time.Minute, Every: 10 * time.Millisecond}.Until(t, "the analysis", func() bool { return runs.Load() > 0 })
	expect := func(want monitor.Stake, wantRuns int32) {
		t.Helper()
		r, err := j.Replacement(t.Context(), monitor.Query{ID: wc.ID})
		testbed.Must(t, err)
		if r.Components["count"] != want || runs.Load() != wantRuns {
			t.Errorf("%+v after %d runs, want %+v after %d", r, runs.Load(), want, wantRuns)
		}
	}
	expect(late("its field counts is not kept"), 1)
	j.Model.Update(wc.ID, func(next model.Topology) model.Topology {
		code := *next.Code
		code.Conf = config.Conf{config.GustStateFields: "auto"}
		next.Code = &code
		return next
	})
	expect(early("its fields are kept"), 2)
}

func TestAnAnalysisThatCouldNotRunIsRepeatedLater(t *testing.T) {
	t.Parallel()
	j, _ := newJudge()
	wc, a := j.next()
	j.record(wc, a, discovery.Report{Failure: errors.New("no memory")})
	if again, _ := j.next(); again != nil {
		t.Error("the analysis is repeated at once")
	}
	j.Now = func() time.Time { return time.Now().Add(2 * firstRetry) }
	if again, _ := j.next(); again == nil {
		t.Error("the analysis is not repeated")
	}
}

func TestOneSupervisorStartsNoAnalysisUntilSomebodyAsks(t *testing.T) {
	t.Parallel()
	j, wc := newJudge()
	j.Model.SetSupervisors(map[string]*storm.SupervisorInfo{"a": {}}, time.Now())
	if due, _ := j.next(); due != nil {
		t.Error("an analysis is due that nobody needs")
	}
	j.Stakes(wc)
	if due, _ := j.next(); due == nil {
		t.Error("no analysis is due after a question")
	}
}
