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

func TestAnOlderRecordLearnsItsGroupingAndASubmitMustKeepIt(t *testing.T) {
	t.Parallel()
	var running *model.Topology
	s := newRecordSet()
	s.live = []replica.Candidate{{Peer: "n"}}
	s.sides = &sides{find: func(string) *model.Topology { return running }}
	def := stateapi.Definition{Name: stateapi.Name{Topology: "t", Component: "count"}, Tasks: 2, Shards: 1}
	record := replica.SetRecord{Def: def, Config: replica.Config{Epoch: 3, Begun: 1, Owner: "n", Opened: true}}
	s.load([]statestore.Record{{Word: record}}, 0, time.Time{})
	held := &model.Topology{Code: groupedBy("shop"), Held: true}
	for _, running = range []*model.Topology{nil, {Code: groupedBy("shop", "item")}, held, nil} {
		s.applied(s.decide(nil, homeAt("n")))
	}
	known := &snapshot{routings: s.routings()}
	if err := checkRoutings(groupedBy("shop", "item"), known, nil, false); err != nil {
		t.Error(err)
	}
	if err := checkRoutings(groupedBy("item", "shop"), known, nil, false); !strings.Contains(fmt.Sprint(err), "gust.state.regrouped=count") {
		t.Errorf("swapped fields give %v", err)
	}
	shuffled := groupedBy()
	shuffled.Conf[config.GustStateRegrouped] = "count"
	err := checkRoutings(shuffled, known, nil, false)
	warnings := fmt.Sprint(shuffled.Conf[config.GustStateWarnings])
	if err != nil || !strings.Contains(warnings, "stays on its tasks") || !strings.Contains(warnings, "but a shuffle grouping") {
		t.Errorf("the override gives %v and %s", err, warnings)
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
