// SPDX-License-Identifier: Apache-2.0

package continuity

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/state/basis"
	"github.com/gust-stream/gust/internal/state/discovery"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// codeOf returns a topology in which the Kafka spout "in" feeds two tasks of a bolt, which keeps its fields. The conf may change any part.
func codeOf(t *testing.T, bolt string, changes config.Conf) *model.Code {
	t.Helper()
	conf := config.Conf{
		config.TopologyName: "t", config.TopologyMessageTimeoutSecs: int64(30), config.TopologyWorkers: int64(1), config.GustStateFields: "auto",
		"my.periods": int64(3), "my.limit": int64(1),
		"group": "g", "brokers": "a:1,b:1", "topics": "x", "by": "shop", "tasks": int64(2),
	}
	maps.Copy(conf, changes)
	take := func(key string) string {
		defer delete(conf, key)
		return fmt.Sprint(conf[key])
	}
	published := fmt.Sprintf(`{"config.groupid": %q, "config.bootstrap.servers": %q, "config.topics": %q}`, take("group"), take("brokers"), take("topics"))
	tasks := fmt.Sprintf(`{"topology.tasks": %s}`, take("tasks"))
	user := &storm.StormTopology{
		Spouts: map[string]*storm.SpoutSpec{"in": {
			SpoutObject: &storm.ComponentObject{SerializedJava: []byte("org.apache.storm.kafka.spout.KafkaSpoutConfig")},
			Common:      &storm.ComponentCommon{JSONConf: &published, Streams: map[string]*storm.StreamInfo{"default": {OutputFields: []string{"shop", "item"}}}},
		}},
		Bolts: map[string]*storm.Bolt{bolt: {BoltObject: &storm.ComponentObject{SerializedJava: []byte("bolt")}, Common: &storm.ComponentCommon{
			JSONConf: &tasks, Inputs: map[*storm.GlobalStreamId]*storm.Grouping{{ComponentId: "in", StreamId: "default"}: {Fields: strings.Fields(take("by"))}},
		}}},
	}
	normalized, err := topology.Normalize(conf, user)
	testbed.Must(t, err)
	c, err := model.NewCode(conf, normalized)
	testbed.Must(t, err)
	return c
}

// inputOf returns a submit that finds the state of the unchanged topology.
func inputOf(t *testing.T, bolt string, changes config.Conf) Input {
	t.Helper()
	old := codeOf(t, "count", nil)
	analysed := &discovery.Component{Shaping: []string{"conf:my.periods"}, Holders: []string{"counts"}, Fields: []discovery.Field{{Path: "counts", Kept: true}}}
	return Input{
		Kind: update.Submitted, Next: codeOf(t, bolt, changes), Report: &discovery.Report{Components: map[string]*discovery.Component{bolt: analysed, "in": {}}},
		States: []State{{
			Name: "count/fields", Bolt: "count", Tasks: []int32{2}, Routing: old.Routings["count"].Inputs, Basis: basis.Parse(old.Bases["count"].Text), InUse: true,
		}},
	}
}

func TestCompare(t *testing.T) {
	t.Parallel()
	const (
		accepted = config.GustUpdateAccepted
		removed  = config.GustUpdateRemoved
	)
	count := []string{"count"}
	neighbour := func(in *Input) {
		in.Others = NeighboursOf(codeOf(t, "count", config.Conf{config.TopologyName: "other"}))
	}
	unstorable := func(in *Input) {
		in.Report.Components["count"].Fields = []discovery.Field{{Path: "counts"}, {Path: "notes", How: "refused", Reason: "it holds a thread"}}
	}
	replays := func(in *Input) { in.Report.Components["in"].Replays = "a file" }
	for name, c := range map[string]struct {
		bolt    string
		conf    config.Conf
		change  func(*Input)
		refusal string
		want    model.Fit
	}{
		"nothing changes":     {},
		"a threshold":         {conf: config.Conf{"my.limit": int64(2)}},
		"a further broker":    {conf: config.Conf{"brokers": "b:1, c:1"}},
		"another topic":       {conf: config.Conf{"topics": "y", "group": "h"}},
		"Storm's own offsets": {conf: config.Conf{"group": "h", config.GustKafkaPosition: false}},

		"forgotten fields":       {conf: config.Conf{config.GustStateFields: nil}, refusal: "leave it behind with --remove count (for storm jar, -c 'gust.update.removed=count')"},
		"the former fields":      {conf: config.Conf{config.GustStateFields: nil}, refusal: `keep it with -c 'gust.state.fields={"count":"auto"}'`},
		"a rebalance":            {conf: config.Conf{config.GustStateFields: nil}, change: func(in *Input) { in.IsRebalance = true }, refusal: "behind with -c 'gust"},
		"auto keeps nothing":     {change: unstorable, refusal: "its field notes cannot be kept, as it holds a thread"},
		"nothing kept, accepted": {conf: config.Conf{accepted: "count/unkept"}, change: unstorable},
		"fields left behind":     {conf: config.Conf{config.GustStateFields: nil, removed: "count"}},
		"fields left earlier":    {conf: config.Conf{config.GustStateFields: nil}, change: func(in *Input) { in.States[0].InUse = false }},
		"a rollback without it":  {conf: config.Conf{config.GustStateFields: nil}, change: func(in *Input) { in.Kind = update.Restored }},
		"another name":           {bolt: "total", refusal: "--rename 'count=NEW'"},
		"a rename":               {bolt: "total", change: func(in *Input) { in.Renamed = map[string]string{"count": "total"} }},

		"more tasks":           {conf: config.Conf{"tasks": int64(3)}, refusal: "gust state rescale t count=3;"},
		"more tasks, dropped":  {conf: config.Conf{"tasks": int64(3), config.GustStateOnChange: "drop"}, want: model.Fit{Dropped: count}},
		"more tasks, rescaled": {conf: config.Conf{"tasks": int64(3)}, change: func(in *Input) { in.Converts = true }},
		"a further field":      {conf: config.Conf{"by": "item shop"}, refusal: "rescale t count=2 --fields 'item,shop';"},
		"another field":        {conf: config.Conf{"by": "item"}, refusal: "submit it with the former grouping"},

		"a window":               {conf: config.Conf{"my.periods": int64(10)}, refusal: "my.periods of the bolt \"count\" has changed from 3 to 10"},
		"an accepted window":     {conf: config.Conf{"my.periods": int64(10), accepted: "count/my.periods=10"}, want: model.Fit{Unfit: count}},
		"an outdated acceptance": {conf: config.Conf{"my.periods": int64(20), accepted: "count/my.periods=10"}, refusal: "--accept 'count/my.periods=20'"},
		"an emptied window":      {conf: config.Conf{"my.periods": int64(10), removed: "count"}, want: model.Fit{Emptied: count}},
		"a dropped window":       {conf: config.Conf{"my.periods": int64(10), config.GustStateOnChange: "drop"}, want: model.Fit{Emptied: count}},
		"a window in sites": {
			conf: config.Conf{"my.periods": int64(10), removed: "count"}, change: func(in *Input) { in.CannotEmpty = true },
			refusal: "gust state rm t --component count/fields --all-machines",
		},
		"an automatic rollback": {conf: config.Conf{"my.periods": int64(10), "group": "h"}, change: func(in *Input) { in.Kind = update.Reverted }},
		"no analysis":           {conf: config.Conf{"my.limit": int64(2)}, change: func(in *Input) { in.Report = nil }, refusal: "cannot analyse"},
		"no record":             {conf: config.Conf{"my.periods": int64(10), "group": "h"}, change: func(in *Input) { in.States[0].Basis = nil }},

		"another group":     {conf: config.Conf{"group": "h"}, refusal: `its group.id has changed from "g" to "h"`},
		"an accepted group": {conf: config.Conf{"group": "h", accepted: "in/group.id=h"}, want: model.Fit{Unfit: count}},
		"another cluster":   {conf: config.Conf{"brokers": "c:1"}, refusal: "may be another cluster"},
		"a shared group":    {change: neighbour, refusal: "as the running topology other does"},
		"a shared name":     {conf: config.Conf{"topics": "y"}, change: neighbour},

		"a lacking field":     {change: func(in *Input) { in.Report.Components["count"].Lacking = []string{"first"} }, refusal: "--accept count/first"},
		"a replay":            {change: replays, refusal: "reads a file from its start"},
		"an accepted replay":  {conf: config.Conf{accepted: "in/replay"}, change: replays},
		"a recorded replay":   {change: func(in *Input) { replays(in); in.States[0].Basis.Accepted = []string{"in/replay"} }},
		"an earlier release":  {change: func(in *Input) { replays(in); in.States[0].Basis = nil }},
		"a replay, not empty": {conf: config.Conf{config.GustStateOnChange: "drop"}, change: replays, refusal: "--accept in/replay"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			bolt := "count"
			if c.bolt != "" {
				bolt = c.bolt
			}
			in := inputOf(t, bolt, c.conf)
			if c.change != nil {
				c.change(&in)
			}
			v, err := Compare(in)
			refusal := ""
			if invalid, refused := errors.AsType[*storm.InvalidTopologyException](err); refused {
				refusal = invalid.Msg
			}
			if !strings.Contains(refusal, c.refusal) || (refusal == "") != (c.refusal == "") {
				t.Fatalf("the refusal is %q, want %q", refusal, c.refusal)
			}
			if diff := cmp.Diff(c.want, v.Fit, cmpopts.EquateEmpty()); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestASpoutKnowsWhichTopicsItsStateHasRead(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		conf config.Conf
		want []string
	}{
		{config.Conf{"topics": "x,y"}, []string{"x"}},
		{config.Conf{"group": "h", config.GustUpdateAccepted: "in/group.id=h"}, nil},
	} {
		v, err := Compare(inputOf(t, "count", c.conf))
		testbed.Must(t, err)
		if diff := cmp.Diff(map[string][]string{"in": c.want}, v.Read); diff != "" {
			t.Errorf("%v (-want +got):\n%s", c.conf, diff)
		}
	}
}

func TestASpoutCommitsPromptlyUnlessABoltHoldsAckedInput(t *testing.T) {
	t.Parallel()
	for want, change := range map[string]func(*discovery.Component){
		"true":                       func(*discovery.Component) {},
		"its field batch":            func(c *discovery.Component) { c.Holders = append(c.Holders, "batch") },
		"gives records to Pool.send": func(c *discovery.Component) { c.Defers = "Pool.send" },
		"could not analyse":          func(c *discovery.Component) { c.Holders = nil },
	} {
		in := inputOf(t, "count", nil)
		change(in.Report.Components["count"])
		if got := fmt.Sprint(in.PromptCommits()["in"]); !strings.Contains(got, want) {
			t.Errorf("the verdict is %q, want %q", got, want)
		}
	}
}

func TestOnlyADividedStateOfStormsHashIsUnproven(t *testing.T) {
	t.Parallel()
	for i, c := range []struct {
		state   State
		verdict Verdict
		want    string
	}{
		{State{Tasks: []int32{3}, InUse: true}, Verdict{}, "[count]"},
		{State{Tasks: []int32{3}, InUse: true, Basis: &basis.Basis{}}, Verdict{}, "[count]"},
		{State{Tasks: []int32{3}, InUse: true, Basis: &basis.Basis{IsStable: true}}, Verdict{}, "[]"},
		{State{Tasks: []int32{1}, InUse: true}, Verdict{}, "[]"},
		{State{Tasks: []int32{3}}, Verdict{}, "[]"},
		{State{Tasks: []int32{3}, InUse: true}, Verdict{Dropped: []string{"count"}}, "[]"},
	} {
		in := inputOf(t, "count", nil)
		c.state.Name = "count/fields"
		c.state.Bolt = "count"
		in.States = []State{c.state}
		if got := fmt.Sprint(in.Unproven([]string{"count"}, c.verdict)); got != c.want {
			t.Errorf("case %d gives %s, want %s", i, got, c.want)
		}
	}
}

func TestOnlyABoltWithKeptStateGetsTheStableHash(t *testing.T) {
	t.Parallel()
	stateless := inputOf(t, "count", nil)
	stateless.Report.Components["count"].Fields = nil
	unanalysed := inputOf(t, "count", nil)
	unanalysed.Report = nil
	for i, c := range []struct {
		in   Input
		want string
	}{{inputOf(t, "count", nil), "[count]"}, {unanalysed, "[count]"}, {stateless, "[]"}, {inputOf(t, "count", config.Conf{config.GustStateFields: nil}), "[]"}} {
		if got := fmt.Sprint(c.in.StableHash()); got != c.want {
			t.Errorf("case %d gives %s, want %s", i, got, c.want)
		}
	}
}
