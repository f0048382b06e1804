// SPDX-License-Identifier: Apache-2.0

// This file tests regional components: their placement, what is refused, and that nothing moves them.

package multisite

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// clicks returns a topology in which the spouts "kafka" and "rules" feed "parse", and that feeds "totals". totalsClass is the object of totals.
func clicks(rules *storm.Grouping, totalsClass string) *storm.StormTopology {
	common := func(tasks int32, inputs map[string]*storm.Grouping) *storm.ComponentCommon {
		c := &storm.ComponentCommon{
			Inputs: map[*storm.GlobalStreamId]*storm.Grouping{}, Streams: map[string]*storm.StreamInfo{"default": {OutputFields: []string{"key"}}},
			ParallelismHint: &tasks, JSONConf: new(fmt.Sprintf(`{"topology.tasks": %d}`, tasks)),
		}
		for id, grouping := range inputs {
			c.Inputs[&storm.GlobalStreamId{ComponentId: id, StreamId: "default"}] = grouping
		}
		return c
	}
	object := &storm.ComponentObject{SerializedJava: []byte("object")}
	shuffle := &storm.Grouping{Shuffle: &storm.NullStruct{}}
	return &storm.StormTopology{
		Spouts: map[string]*storm.SpoutSpec{"kafka": {SpoutObject: object, Common: common(1, nil)}, "rules": {SpoutObject: object, Common: common(1, nil)}},
		Bolts: map[string]*storm.Bolt{
			"parse": {BoltObject: object, Common: common(4, map[string]*storm.Grouping{"kafka": shuffle, "rules": rules})},
			"totals": {
				BoltObject: &storm.ComponentObject{SerializedJava: []byte(totalsClass)},
				Common:     common(2, map[string]*storm.Grouping{"parse": {Fields: []string{"key"}}}),
			},
		},
		StormVersion: new(config.TableVersion),
	}
}

func toAll() *storm.Grouping { return &storm.Grouping{All: &storm.NullStruct{}} }

func parsed(t *testing.T, text string) config.Conf {
	t.Helper()
	conf, err := config.ParseJSON([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return conf
}

const inRegions = `"gust.topology.sites": {"*": ["us", "eu"], "rules": "hq", "totals": "hq"}, "gust.topology.regional": ["kafka", "parse"]`

// submitInHQ plans a topology as the Nimbus of the site hq does. keys are the members of the conf's JSON object.
func submitInHQ(t *testing.T, keys string, user *storm.StormTopology) (Record, topology.Tasks, error) {
	t.Helper()
	conf := parsed(t, `{"topology.acker.executors": 1, "topology.eventlogger.executors": 0, "topology.message.timeout.secs": 30, `+keys+"}")
	site := config.Conf{config.GustSiteName: "hq"}
	user, err := topology.WithBorder(user)
	if err != nil {
		t.Fatal(err)
	}
	user = topology.WithBroadcasts(user, BroadcastStreams(conf, site, user))
	system, err := topology.System(conf, user)
	if err != nil {
		t.Fatal(err)
	}
	tasks, err := topology.TasksOf(system)
	if err != nil {
		t.Fatal(err)
	}
	s := Record{ID: "clicks", Home: "hq"}
	if s.Plan, err = NewPlan(conf, system, tasks); err != nil {
		t.Fatal(err)
	}
	if s.Plan.Placement, err = s.Plan.FirstPlacement(conf, site); err != nil {
		return s, tasks, err
	}
	if err := s.Plan.Check(func(string) error { return nil }); err != nil {
		return s, tasks, err
	}
	return s, tasks, s.Plan.CheckRegions(conf, user)
}

func regionalClicks(t *testing.T) (Record, topology.Tasks) {
	t.Helper()
	s, tasks, err := submitInHQ(t, inRegions, clicks(toAll(), "object"))
	if err != nil {
		t.Fatal(err)
	}
	return s, tasks
}

func TestEachRegionRunsAllTasks(t *testing.T) {
	s, tasks := regionalClicks(t)
	counts := map[string]int32{"kafka": 1, "rules": 1, "parse": 2, "totals": 1, "us/parse": 4}
	for site, want := range map[string]map[string]int{"eu": {"kafka": 1, "parse": 2}, "us": {"kafka": 1, "parse": 4}, "hq": {"rules": 1, "totals": 1}} {
		got := map[string]int{}
		for _, e := range s.Plan.Divide(site, s.Plan.ExecutorsIn(site, tasks, counts))[site] {
			if isPlaceable(e.Component) {
				got[e.Component]++
			}
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("the executors in %s: %s", site, diff)
		}
	}
	if diff := cmp.Diff(map[string]int{"kafka": 1, "parse": 4}, s.Plan.TasksIn("us")); diff != "" {
		t.Errorf("the tasks in us: %s", diff)
	}
	if diff := cmp.Diff([]Broadcast{{From: "rules", Stream: "default", To: "parse"}}, s.Plan.Broadcasts); diff != "" {
		t.Errorf("the broadcasts: %s", diff)
	}
}

// A release up to gust 0.5.0 does not decode Regions.
func TestAPlanWithoutItsRegionsIsRefused(t *testing.T) {
	s, _ := regionalClicks(t)
	s.Plan.Placement.Regions = nil
	if s.Plan.Check(func(string) error { return nil }) == nil {
		t.Error("an older release would accept the plan")
	}
}

func TestImpossibleRegionsAreRefused(t *testing.T) {
	const sites = `"gust.topology.sites": {"*": ["eu", "us"], "rules": "hq", "totals": "hq"}`
	const stateful = "org.apache.storm.topology.StatefulBoltExecutor"
	for _, c := range []struct {
		keys        string
		rules       *storm.Grouping
		class, want string
	}{
		{sites + `, "gust.topology.regional": ["kafak"]`, toAll(), "", "there is no kafak; the components are kafka, parse, rules, totals"},
		{sites + `, "gust.topology.regional": ["__acker"]`, toAll(), "", "there is no __acker"},
		{sites + `, "gust.topology.regional": ["parse"]`, toAll(), "", "kafka has 1 tasks for 2 sites; give it one for each, or list it in gust.topology.regional"},
		{inRegions, &storm.Grouping{Fields: []string{"key"}}, "", "reads rules with the grouping fields, which chooses no region"},
		{inRegions, toAll(), "org.apache.storm.coordination.CoordinatedBolt", "totals counts the tasks that send to it"},
		{inRegions, toAll(), "org.apache.storm.topology.StatefulWindowedBoltExecutor", "totals remembers the last message id"},
		{inRegions + `, "gust.topology.sites": {"kafka": ["eu", "us"], "parse": "eu"}`, toAll(), "", "parse does not run in site us"},
		{inRegions + `, "gust.topology.sites": {"kafka": "eu", "parse": ["eu", "eu"]}`, toAll(), "", "name each site once"},
		{
			`"gust.topology.sites": {"*": ["eu", "us"]}, "gust.topology.regional": ["kafka", "rules", "parse", "totals"], ` +
				`"gust.state.standby": "wait", "gust.state.standby.submitted": true`, toAll(), stateful, "cannot be replicated to a standby site",
		},
		{inRegions + `, "gust.state.standby": "wait", "gust.state.standby.submitted": true`, toAll(), stateful, "<nil>"},
	} {
		_, _, err := submitInHQ(t, c.keys, clicks(c.rules, c.class))
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v, want %s", c.keys, err, c.want)
		}
	}
}

func TestRegionalTasksNeverMove(t *testing.T) {
	s, _ := regionalClicks(t)
	for want, r := range map[string]Slide{"parse is regional": {Component: "parse", To: "hq"}, "only regional components": {From: "us", To: "eu"}} {
		if _, err := s.Slide("hq", r); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%+v: got %v, want %s", r, err, want)
		}
	}
	peers := map[string]Seen{"us": {Away: time.Hour, Terms: Terms{Standby: "eu"}}, "eu": {Terms: Terms{Run: true}}}
	if due := new(Watch).Failovers("hq", []Record{s}, peers, time.Now(), 0); len(due) > 0 {
		t.Errorf("a region fails over: %+v", due)
	}
	var err error
	if s.Plan.Placement, err = s.Slide("hq", Slide{Component: "totals", To: "us"}); err != nil {
		t.Fatal(err)
	}
	due := new(Watch).Failovers("hq", []Record{s}, peers, time.Now(), 0)
	if len(due) != 1 {
		t.Fatalf("got the failovers %+v, want one for totals", due)
	}
	if s.Plan.Placement, err = s.Slide("hq", due[0]); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(map[string]int{"kafka": 1, "parse": 4}, s.Plan.TasksIn("us")); diff != "" {
		t.Errorf("the tasks that stay in us: %s", diff)
	}
}

func TestStoredStateKeepsItsKind(t *testing.T) {
	for _, c := range []struct {
		was, is bool
		want    string
	}{{true, true, "<nil>"}, {true, false, "List it in gust.topology.regional"}, {false, true, "Remove it from gust.topology.regional"}} {
		s := Submission{Home: "hq", Topology: "clicks", Spans: true, Sites: func(string) []string { return []string{"eu"} }}
		if c.is {
			s.Regions = map[string][]string{"parse": {"asia", "us"}} // The site with the state is no longer among them.
		}
		h := Holding{Site: "eu", Home: "hq", Topology: "clicks", Component: "parse", Tasks: 1, Histories: map[int32]uint64{0: 1}, Regional: c.was}
		if err := s.Check([]Holding{h}); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: got %v", c, err)
		}
		current := h
		current.Regional = c.is
		h.Site = "hq"
		if err := s.Check([]Holding{h, current}); err != nil {
			t.Errorf("%+v, after it has run as the new kind: %v", c, err)
		}
	}
}
