// SPDX-License-Identifier: Apache-2.0

// Tests of the groupings that the records remember, and of the names of bolts.

package replication

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/routing"
	"github.com/gust-stream/gust/nimbus/internal/continuity"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/storm"
)

// groupedBy returns a topology whose bolt "count" has two tasks. Without fields, its grouping is a shuffle.
func groupedBy(fields ...string) *model.Code {
	inputs := routing.Inputs{{From: "in", Kind: routing.ByFields, Fields: fields}}
	if fields == nil {
		inputs[0].Kind = routing.Shuffle
	}
	return &model.Code{
		Conf: config.Conf{config.TopologyName: "t"}, User: &storm.StormTopology{Bolts: map[string]*storm.Bolt{"count": {}}},
		Tasks: []string{"count", "count"}, Routings: map[string]model.Routing{"count": {Inputs: inputs, Text: inputs.Text()}},
	}
}

func TestAnOlderRecordLearnsItsGrouping(t *testing.T) {
	t.Parallel()
	var running *model.Topology
	s := newRecordSet()
	s.live = []replica.Candidate{{Peer: "n"}}
	s.sides = &sides{find: func(string) *model.Topology { return running }}
	def := stateapi.Definition{Topology: "t", Component: "count", Tasks: 2, Shards: 1}
	record := replica.SetRecord{Def: def, Config: replica.Config{Epoch: 3, Begun: 1, Owner: "n", Opened: true}}
	s.load([]statestore.Record{{Word: record}}, 0, time.Time{})
	held := &model.Topology{Code: groupedBy("shop"), Held: true}
	for _, running = range []*model.Topology{nil, {Code: groupedBy("shop", "item")}, held, nil} {
		s.applied(s.decide(nil, homeAt("n")))
	}
	known := &snapshot{routings: s.routings(), tasks: s.taskCounts(withoutTask)}
	if stored := known.routings[withoutTask(def.Name)].text; stored != groupedBy("shop", "item").Routings["count"].Text {
		t.Errorf("the recorded grouping is %s", stored)
	}
	shuffled := groupedBy()
	shuffled.Conf[config.GustStateRegrouped] = "count"
	noteRoutings(shuffled, known, nil, false)
	warnings := fmt.Sprint(shuffled.Conf[config.GustStateWarnings])
	if !strings.Contains(warnings, "stays on its tasks") || !strings.Contains(warnings, "but a shuffle grouping") {
		t.Errorf("the override gives %s", warnings)
	}
}

func TestASubmitWarnsIfItCannotCompareTheGrouping(t *testing.T) {
	t.Parallel()
	for tasks, warns := range map[int32]bool{1: false, 2: true} {
		c := groupedBy("shop")
		noteRoutings(c, &snapshot{tasks: map[stateapi.Name][]int32{{Topology: "t", Component: "count"}: {tasks}}}, nil, false)
		if warnings := fmt.Sprint(c.Conf[config.GustStateWarnings]); strings.Contains(warnings, "not recorded") != warns {
			t.Errorf("a state of %d tasks gives %s", tasks, warnings)
		}
	}
}

func TestAnUpdateWarnsIfItDividesAShuffledTask(t *testing.T) {
	t.Parallel()
	c := groupedBy()
	noteRoutings(c, &snapshot{tasks: map[stateapi.Name][]int32{{Topology: "t", Component: "count"}: {1}}}, nil, true)
	if warnings := fmt.Sprint(c.Conf[config.GustStateWarnings]); !strings.Contains(warnings, "but a shuffle grouping") {
		t.Errorf("the update gives %s", warnings)
	}
}

func TestTheGroupingOfAStaleStateCountsOnlyIfThatIsTaken(t *testing.T) {
	t.Parallel()
	s := newRecordSet()
	s.sides = &sides{find: func(string) *model.Topology { return &model.Topology{Code: groupedBy("shop")} }}
	record := replica.SetRecord{
		Def:    stateapi.Definition{Name: stateapi.Name{Topology: "t", Component: "count"}, Tasks: 2, Shards: 1},
		Config: replica.Config{Epoch: 3, Begun: 1, Owner: "n", Opened: true}, Left: "west", Routing: groupedBy("shop", "item").Routings["count"].Text,
	}
	if got := s.routingOf(record); got != record.Routing {
		t.Errorf("its routing becomes %s, although its entries have not moved", got)
	}
	s.load([]statestore.Record{{Word: record}}, 0, time.Time{})
	rc := &Controller{}
	rc.snapshot.Store(&snapshot{routings: s.routings()})
	for _, taken := range []bool{false, true} {
		c := groupedBy("shop")
		c.Conf[config.GustStateTakeStale] = taken
		in := continuity.Input{Next: c}
		in.States = rc.statesFor(in, nil, []replica.SetRecord{record}, nil)
		if _, err := continuity.Compare(in); (err != nil) != taken {
			t.Errorf("taken %t: %v", taken, err)
		}
	}
}

func TestABoltMayNotHaveTheNameOfAnothersState(t *testing.T) {
	t.Parallel()
	recorded := map[stateapi.Name]string{{Topology: "t", Component: "count/own"}: "count", {Topology: "t", Component: "count/b"}: "count/b"}
	for name, refused := range map[string]bool{"count/window": true, "count/own": true, "count/b": false, "count/fields": false, "sum/window": false} {
		c := groupedBy("shop")
		c.User.Bolts["count"].BoltObject = &storm.ComponentObject{SerializedJava: []byte("PersistentWindowedBoltExecutor")}
		c.User.Bolts[name] = &storm.Bolt{}
		if err := checkBoltNames(c, recorded); (err != nil) != refused {
			t.Errorf("%s: %v", name, err)
		}
	}
}
