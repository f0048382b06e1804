// SPDX-License-Identifier: Apache-2.0

// A cluster state, a model and stand-ins for the parts that most others need.

package parttest

import (
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
	"github.com/gust-stream/gust/zookeeper/server"
)

// ZooKeeper starts an embedded ZooKeeper server for the test. Each call of the result opens a new session with it.
func ZooKeeper(tb testing.TB) (connect func() *cluster.State) {
	tb.Helper()
	zk, err := server.New(server.Config{Addr: "127.0.0.1:0", Dir: tb.TempDir()}, zap.NewNop())
	testbed.Must(tb, err)
	addr, err := zk.Listen()
	testbed.Must(tb, err)
	nimbustest.Background(tb, "cluster state", zk.Run)
	tcp, _ := addr.(*net.TCPAddr)
	conf, _, err := config.Load(config.Options{Overrides: config.Conf{
		config.StormZookeeperServers: []any{"127.0.0.1"}, config.StormZookeeperPort: int64(tcp.Port),
	}})
	testbed.Must(tb, err)
	return func() *cluster.State {
		state, err := cluster.Connect(tb.Context(), cluster.ConfigFrom(conf), zap.NewNop())
		testbed.Must(tb, err)
		tb.Cleanup(state.Close)
		return state
	}
}

// Leader stands for the election of a Nimbus that always leads.
type Leader struct{}

// Ready returns true.
func (Leader) Ready() bool { return true }

// AssertLeader returns nil.
func (Leader) AssertLeader() error { return nil }

// Events is an event log in memory. It is safe for concurrent use.
type Events struct {
	mu    sync.Mutex
	kinds []cluster.EventKind
}

// Add records the kind of an event.
func (e *Events) Add(event cluster.Event) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.kinds = append(e.kinds, event.Kind)
}

// Kinds returns the kinds of all events so far, in order.
func (e *Events) Kinds() []cluster.EventKind {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Clone(e.kinds)
}

// Model returns a loaded model of site "eu" with the supervisors "a" and "b", each with port 6700, and the active topology "wc". That
// topology has one task of the bolt "count", which runs on "a".
func Model() (*model.Model, *model.Topology) {
	user := &storm.StormTopology{Bolts: map[string]*storm.Bolt{"count": {Common: &storm.ComponentCommon{}}}}
	t := &model.Topology{
		ID:   "wc-1-1",
		Base: &storm.StormBase{Name: "wc", Status: storm.TopologyStatus_ACTIVE, NumWorkers: 1, ComponentExecutors: map[string]int32{"count": 1}},
		Assignment: &storm.Assignment{
			NodeHost:         map[string]string{"a": "host-a"},
			ExecutorNodePort: map[storm.ExecutorID]*storm.NodeInfo{{1, 1}: {Node: "a", Port: []int64{6700}}},
		},
	}
	t.SetCode(&model.Code{Conf: config.Conf{}, User: user, System: user, Tasks: topology.Tasks{"count"}})
	m := model.New("eu")
	m.Load([]*model.Topology{t}, map[string]*storm.SupervisorInfo{
		"a": {Hostname: "host-a", Meta: []int64{6700}}, "b": {Hostname: "host-b", Meta: []int64{6700}},
	}, time.Now())
	return m, t
}
