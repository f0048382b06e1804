// SPDX-License-Identifier: Apache-2.0

// This file tests where Nimbus lets Kafka spouts continue.

package replication

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/kafkaspout"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/storm"
)

// kafkaCode has the spout "lines", which feeds a bolt with a kept field through "split", and the spout "table", which feeds no state.
func kafkaCode(bolt string, more config.Conf) *model.Code {
	spout := &storm.SpoutSpec{SpoutObject: &storm.ComponentObject{SerializedJava: []byte("org.apache.storm.kafka.spout.KafkaSpoutConfig")}}
	after := func(sender string) *storm.Bolt {
		inputs := map[*storm.GlobalStreamId]*storm.Grouping{{ComponentId: sender}: {}}
		return &storm.Bolt{BoltObject: &storm.ComponentObject{SerializedJava: []byte("Bolt")}, Common: &storm.ComponentCommon{Inputs: inputs}}
	}
	return &model.Code{
		Conf: config.Merge(config.Conf{config.GustStateFields: map[string]any{bolt: "counts"}}, more),
		User: &storm.StormTopology{
			Spouts: map[string]*storm.SpoutSpec{"lines": spout, "table": spout},
			Bolts:  map[string]*storm.Bolt{"split": after("lines"), bolt: after("split"), "lookup": after("table")},
		},
	}
}

// earliestCode is kafkaCode with the strategy EARLIEST, as Java serializes the constant.
func earliestCode(bolt string) *model.Code {
	c := kafkaCode(bolt, nil)
	object := c.User.Spouts["lines"].SpoutObject
	object.SerializedJava = append(object.SerializedJava, "t\x00\x08EARLIEST"...)
	return c
}

func TestWhereKafkaSpoutsContinue(t *testing.T) {
	t.Parallel()
	const both = "map[lines:[EARLIEST LATEST] table:[LATEST]]"
	stored := map[string]bool{"count": true}
	used := map[string]int64{"count": 100}
	running := kafkaCode("count", nil)
	noFields := config.Conf{config.GustStateFields: nil}
	withoutCount := kafkaCode("count", noFields)
	delete(withoutCount.User.Bolts, "count")
	fromHome := config.Conf{config.GustKafkaPositionContinued: map[string]any{"lines": kafkaspout.Continuation{Replaces: true, Stored: true}.Entry()}}
	for name, c := range map[string]struct {
		code          *model.Code
		before        succession
		want, warning string
	}{
		"FirstSubmit":        {kafkaCode("count", nil), succession{}, "map[]", "<nil>"},
		"SubmitWithState":    {kafkaCode("count", nil), succession{stored: stored, usedSince: used}, "map[lines:[EARLIEST]]", "even with the strategy EARLIEST"},
		"SubmitAfterImport":  {kafkaCode("count", nil), succession{stored: stored}, "map[lines:[EARLIEST]]", "EARLIEST waits for gust state accept"},
		"Update":             {kafkaCode("count", nil), succession{replaces: true, running: running, stored: stored}, both, "<nil>"},
		"UpdateWithoutState": {kafkaCode("count", nil), succession{replaces: true, running: running}, "map[lines:[LATEST] table:[LATEST]]", "<nil>"},
		"Rename": {
			kafkaCode("totals", nil), succession{replaces: true, running: running, stored: stored, renamed: map[string]string{"count": "totals"}}, both, "<nil>",
		},
		"LeftBehind": {kafkaCode("count", noFields), succession{replaces: true, running: running, stored: stored}, both, "<nil>"},
		"Removed":    {withoutCount, succession{replaces: true, running: running, removed: stored}, both, "<nil>"},
		"Replaced": {
			earliestCode("totals"),
			succession{replaces: true, running: running, removed: stored},
			"map[lines:[LATEST] table:[LATEST]]", `["split" "totals"] get all records again`,
		},
		"Dropped": {
			earliestCode("count"),
			succession{replaces: true, running: running, dropped: []string{"count"}},
			"map[lines:[LATEST] table:[LATEST]]", `["count" "split"] get all records again`,
		},
		"NewGroup": {
			kafkaCode("count", nil),
			succession{stored: stored, usedSince: map[string]int64{"count": 1}, read: map[string][]string{"lines": nil}},
			"map[lines:[EARLIEST]]", "<nil>",
		},
		"NewState":  {kafkaCode("totals", nil), succession{replaces: true, running: running, stored: stored}, both, `["totals"] lacks the earlier records`},
		"TurnedOff": {kafkaCode("count", config.Conf{config.GustKafkaPosition: false}), succession{replaces: true, stored: stored}, "map[]", "<nil>"},
		"SitePart":  {kafkaCode("count", fromHome), succession{}, "map[lines:[EARLIEST LATEST]]", "<nil>"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			notePositions(c.code, c.before)
			strategies := map[string]any{}
			for spout, entry := range c.code.Conf.Map(config.GustKafkaPositionContinued) {
				fields, _ := entry.(map[string]any)
				strategies[spout] = fields["strategies"]
			}
			if got := fmt.Sprint(strategies); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
			if got := fmt.Sprint(c.code.Conf[config.GustStateWarnings]); !strings.Contains(got, c.warning) {
				t.Errorf("the warnings are %s, want %s", got, c.warning)
			}
		})
	}
}

func TestUpdatesCarryTheTimeAtWhichTheStateBegan(t *testing.T) {
	t.Parallel()
	running := kafkaCode("count", config.Conf{config.StormId: "words-1-100"})
	for _, id := range []string{"words-2-200", "words-3-300"} {
		next := kafkaCode("count", config.Conf{config.StormId: id})
		notePositions(next, succession{replaces: true, running: running, stored: map[string]bool{"count": true}})
		if since := kafkaspout.ContinuationIn(next.Conf, "lines").Since; since != 100 {
			t.Errorf("%s continues from the offsets since %d", id, since)
		}
		running = next
	}
}

func TestEarliestContinuesOnlyFromVersionsThatHaveRunWithTheState(t *testing.T) {
	t.Parallel()
	stored := map[string]bool{"count": true}
	used := map[string]int64{"count": 200, "lookup": 250}
	withoutSpouts := kafkaCode("count", config.Conf{config.StormId: "words-2-250"})
	withoutSpouts.User.Spouts = nil
	updatedAtHome := kafkaspout.Continuation{Replaces: true, Stored: true, Since: 100}
	for name, c := range map[string]struct {
		home   kafkaspout.Continuation
		before succession
		want   int64
	}{
		"Submit":          {before: succession{stored: stored, usedSince: used}, want: 200},
		"Unknown":         {before: succession{stored: stored}, want: 300},
		"UpdateAddsSpout": {before: succession{replaces: true, running: withoutSpouts, stored: stored, usedSince: used}, want: 200},
		"PartOfSubmit":    {home: kafkaspout.Continuation{Stored: true, Since: 100}, before: succession{stored: stored, usedSince: used}, want: 200},
		"PartOfUpdate":    {home: updatedAtHome, before: succession{stored: stored}, want: 100},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			next := kafkaCode("count", config.Conf{config.StormId: "words-3-300", config.GustKafkaPositionContinued: map[string]any{"lines": c.home.Entry()}})
			notePositions(next, c.before)
			if got := kafkaspout.ContinuationIn(next.Conf, "lines").Since; got != c.want {
				t.Errorf("the spout continues from the offsets since %d, want %d", got, c.want)
			}
		})
	}
}

func TestARecordKeepsTheTimeOfTheFirstVersionThatRunsWithIt(t *testing.T) {
	t.Parallel()
	version := func(id string, held bool) *model.Topology {
		return &model.Topology{
			ID: id, Held: held, Code: groupedBy("shop"), FirstTask: map[string]int64{"count": 1},
			Executors: []storm.ExecutorID{{1, 1}}, Components: map[storm.ExecutorID]string{{1, 1}: "count"},
		}
	}
	var running *model.Topology
	s := newRecordSet()
	s.live = []replica.Candidate{{Peer: "a"}}
	s.sides = &sides{find: func(string) *model.Topology { return running }}
	name := stateapi.Name{Topology: "t", Component: "count"}
	record := replica.SetRecord{Def: stateapi.Definition{Name: name, Tasks: 1, Shards: 1}, Config: replica.Config{Epoch: 3, Begun: 1, Owner: "a", Opened: true}}
	s.load([]statestore.Record{{Word: record}}, 0, time.Time{})
	for _, running = range []*model.Topology{nil, version("t-1-100", true), version("t-2-200", false), version("t-3-300", false), nil} {
		s.applied(s.decide(nil, homeAt("a")))
	}
	if got := s.records[name].UsedSince; got != 200 {
		t.Fatalf("the state is used since %d, want 200", got)
	}
	for id, want := range map[string]int64{"import": 0, "rescale": 200} {
		steps := s.loadSteps(statestore.Load{ID: id, Force: true, UsedSince: want, States: []statestore.LoadState{{Def: record.Def, Primary: "a"}}})
		if got := steps[0].New.UsedSince; got != want {
			t.Errorf("after the %s, the state is used since %d, want %d", id, got, want)
		}
	}
}
