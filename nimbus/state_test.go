// SPDX-License-Identifier: Apache-2.0

package nimbus_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/storm"
)

const action = "org.apache.storm.spout.CheckPointState$Action"

// stateful gives a word count the spout that Storm's client adds for stateful bolts.
func stateful(counters int32) *storm.StormTopology {
	topology := nimbustest.WordCount(1, 1, counters)
	topology.Spouts["$checkpointspout"] = nimbustest.WordCount(1, 1, 1).Spouts["spout"]
	return topology
}

func savedConf(t *testing.T, c *storm.NimbusClient, id string) map[string]any {
	t.Helper()
	text, err := c.GetTopologyConf(t.Context(), id)
	if err != nil {
		t.Fatal(err)
	}
	return parse(t, text)
}

func TestTheCheckpointsClassIsRegistered(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{Conf: config.Conf{
		config.TopologyStateProvider: "site.Provider", config.GustStateProviderOverride: true,
	}})
	c := site.Client(t)
	for name, test := range map[string]struct {
		conf     config.Conf
		topology *storm.StormTopology
		register map[string]any
		provider string
	}{
		"plain":    {nil, nimbustest.WordCount(1, 1, 1), map[string]any{}, "site.Provider"},
		"stateful": {config.Conf{config.TopologyStateProvider: "own.Provider"}, stateful(1), map[string]any{action: nil}, "site.Provider"},
		"named": {
			config.Conf{config.TopologyKryoRegister: []any{map[string]any{action: "own.Serializer"}, "a.B"}},
			stateful(1),
			map[string]any{action: "own.Serializer", "a.B": nil},
			"site.Provider",
		},
		"fallback": {config.Conf{config.TopologyFallBackOnJavaSerialization: true}, stateful(1), map[string]any{}, "site.Provider"},
		"foreign":  {config.Conf{config.TopologyStateProvider: "own.Provider"}, nimbustest.WordCount(1, 1, 1), map[string]any{}, "own.Provider"},
	} {
		saved := savedConf(t, c, nimbustest.Submit(t, c, name, test.conf, test.topology))
		if diff := cmp.Diff(any(test.register), saved[config.TopologyKryoRegister]); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
		if got := saved[config.TopologyStateProvider]; got != test.provider {
			t.Errorf("%s: provider is %v", name, got)
		}
	}
}

func TestStatesOfOtherTasksAreRefusedOrDropped(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{})
	c := site.Client(t)
	first := savedConf(t, c, nimbustest.Submit(t, c, "other", nil, stateful(2)))
	owner, _ := first[config.TopologySubmitterUser].(string)
	line := func(component string, tasks int32, opened time.Time, here ...int32) statestore.StateComponent {
		return statestore.StateComponent{Topology: "wc", Owner: owner, Component: component, Tasks: tasks, Here: here, Opened: opened.UnixMilli()}
	}
	submit := func(conf config.Conf, counters int32) error {
		text, err := conf.JSON()
		if err != nil {
			t.Fatal(err)
		}
		return c.SubmitTopology(t.Context(), "wc", nimbustest.Upload(t, c), string(text), stateful(counters))
	}
	now := time.Now()
	for name, test := range map[string]struct {
		line statestore.StateComponent
		want string
	}{
		"count":  {line("count", 4, now, 0, 1), "count has keyed state of 4 tasks and is submitted with 2;"},
		"fields": {line("count/fields", 4, now, 0), "or first run: gust state rescale wc count=2;"},
		"window": {line("count/window", 4, now, 0), "count/window has keyed state of 4 tasks and is submitted with 2;"},
	} {
		if err := statestore.New(site.State).SetInventory(t.Context(), "gone", statestore.Inventory{Components: []statestore.StateComponent{test.line}}); err != nil {
			t.Fatal(err)
		}
		if err := submit(config.Conf{config.GustStateFields: "auto"}, 2); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: got %v", name, err)
		}
	}
	if err := submit(config.Conf{config.GustStateOnChange: "drop", config.GustStateDrop: []any{"split"}}, 2); err != nil {
		t.Fatal(err)
	}
	summary, err := c.GetTopologySummaryByName(t.Context(), "wc")
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(any([]any{"count=2"}), savedConf(t, c, summary.ID)[config.GustStateDrop]); diff != "" {
		t.Error(diff)
	}
	if err := submit(config.Conf{config.GustStateOnChange: "ask"}, 2); err == nil {
		t.Error("an unknown value is taken")
	}
}

func TestABoltWithASlashInItsNameHasItsOwnNumberOfTasks(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{})
	c := site.Client(t)
	owner, _ := savedConf(t, c, nimbustest.Submit(t, c, "other", nil, stateful(2)))[config.TopologySubmitterUser].(string)
	var lines []statestore.StateComponent
	for _, name := range []string{"same", "changed"} {
		for component, tasks := range map[string]int32{"count": 2, "count/daily": 3, "count/daily/window": 3} {
			lines = append(lines, statestore.StateComponent{
				Topology: name, Owner: owner, Component: component, Tasks: tasks, Here: []int32{0}, Opened: time.Now().UnixMilli(),
			})
		}
	}
	if err := statestore.New(site.State).SetInventory(t.Context(), "gone", statestore.Inventory{Components: lines}); err != nil {
		t.Fatal(err)
	}
	with := func(counters, daily int32) *storm.StormTopology {
		topology := stateful(counters)
		topology.Bolts["count/daily"] = stateful(daily).Bolts["count"]
		return topology
	}
	err := c.SubmitTopology(t.Context(), "same", nimbustest.Upload(t, c), "{}", with(2, 4))
	if err == nil || !strings.Contains(err.Error(), "gust state rescale same count/daily=4") {
		t.Errorf("with another number of tasks: %v", err)
	}
	nimbustest.Submit(t, c, "same", nil, with(2, 3))
	id := nimbustest.Submit(t, c, "changed", config.Conf{config.GustStateOnChange: "drop"}, with(5, 3))
	if diff := cmp.Diff(any([]any{"count=5", "count/daily=3"}), savedConf(t, c, id)[config.GustStateDrop]); diff != "" {
		t.Error(diff)
	}
}

func TestOldStatesHinderNobody(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{})
	c := site.Client(t)
	owner, _ := savedConf(t, c, nimbustest.Submit(t, c, "other", nil, stateful(2)))[config.TopologySubmitterUser].(string)
	eightDays := time.Now().Add(-8 * 24 * time.Hour).UnixMilli()
	lines := []statestore.StateComponent{
		{Topology: "wc", Owner: owner, Component: "count", Tasks: 9, Here: []int32{1}, Opened: eightDays},
		{Topology: "wc", Owner: owner, Component: "nobody", Tasks: 9, Here: []int32{1}, Opened: time.Now().UnixMilli()},
		{Topology: "wc", Owner: owner + "2", Component: "count", Tasks: 9, Here: []int32{1}, Opened: time.Now().UnixMilli()},
		{Topology: "wc2", Owner: owner, Component: "count", Tasks: 9, Here: []int32{1}, Opened: time.Now().UnixMilli()},
	}
	if err := statestore.New(site.State).SetInventory(t.Context(), "gone", statestore.Inventory{Components: lines}); err != nil {
		t.Fatal(err)
	}
	nimbustest.Submit(t, c, "wc", nil, stateful(2))
}

// TestStateReportsOfLostSupervisorsGo checks that an inventory is removed when its states expire, and not
// before.
func TestStateReportsOfLostSupervisorsGo(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{Conf: config.Conf{config.NimbusCleanupInboxFreqSecs: int64(1)}})
	for id, opened := range map[string]time.Time{"long gone": time.Now().Add(-8 * 24 * time.Hour), "just gone": time.Now()} {
		line := statestore.StateComponent{Topology: "wc", Component: "count", Tasks: 1, Here: []int32{0}, Opened: opened.UnixMilli()}
		if err := statestore.New(site.State).SetInventory(t.Context(), id, statestore.Inventory{Components: []statestore.StateComponent{line}}); err != nil {
			t.Fatal(err)
		}
	}
	nimbustest.Until(t, "the old report is removed", func() bool {
		reports, err := statestore.New(site.State).Inventories(t.Context())
		if err != nil || len(reports["just gone"].Components) != 1 {
			t.Fatalf("%v %v", reports, err)
		}
		return len(reports) == 1
	})
}

// TestStatesThatAreKeptForEverCount checks that with unlimited retention even a very old state blocks a
// change of the task count.
func TestStatesThatAreKeptForEverCount(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{Conf: config.Conf{config.GustStateRetainSecs: int64(0)}})
	c := site.Client(t)
	owner, _ := savedConf(t, c, nimbustest.Submit(t, c, "other", nil, stateful(2)))[config.TopologySubmitterUser].(string)
	line := statestore.StateComponent{Topology: "wc", Owner: owner, Component: "count", Tasks: 9, Here: []int32{1}, Opened: 1}
	if err := statestore.New(site.State).SetInventory(t.Context(), "one", statestore.Inventory{Components: []statestore.StateComponent{line}}); err != nil {
		t.Fatal(err)
	}
	if err := c.SubmitTopology(t.Context(), "wc", nimbustest.Upload(t, c), "{}", stateful(2)); err == nil || !strings.Contains(err.Error(), "keyed state of 9 tasks") {
		t.Errorf("got %v", err)
	}
}

func TestASubmitIsToldOfItsReplicas(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{})
	c := site.Client(t)
	err := c.SubmitTopology(t.Context(), "bad", nimbustest.Upload(t, c), `{"gust.state.erasure": "6-of-4"}`, stateful(1))
	if err == nil || !strings.Contains(err.Error(), "gust.state.erasure: '6-of-4' is neither") {
		t.Errorf("a bad code: %v", err)
	}
	for want, id := range map[string]string{
		"need 7 supervisors for 4-of-6": nimbustest.Submit(t, c, "coded", config.Conf{config.GustStateErasure: "4-of-6"}, stateful(1)),
		"the loss of a machine loses":   nimbustest.Submit(t, c, "bare", config.Conf{config.GustStateCopies: int64(0)}, stateful(1)),
	} {
		nimbustest.Until(t, want, func() bool {
			events, err := site.State.Events(t.Context())
			return err == nil && slices.ContainsFunc(events, func(e cluster.Event) bool { return e.Topology == id && strings.Contains(e.Why, want) })
		})
	}
}
