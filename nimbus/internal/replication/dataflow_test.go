// SPDX-License-Identifier: Apache-2.0

// Tests of the check that a dataflow can continue from its saved states.

package replication

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/topology"
)

func TestChangedTypesAreJudgedByTheWorkersRules(t *testing.T) {
	const head = "process/1; key string; state "
	next := topology.Stage{StateLabel: head + "{A int64}", StateTypes: head + "{A int64}\nstring\nint64"}
	for label, want := range map[string]string{
		head + "{A int32; B bool}":                     "",
		head + "{A string}":                            "",
		head + "{A bool; B" + stateapi.LabelCut + "0)": "",
		head + "{A bool}":                              "field A: bool cannot become int64",
		"sessions/1; gap 5; k" + stateapi.LabelCut:     "only the types",
	} {
		if got := model.StateTypeProblem(label, next); (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("%s: %s", label, got)
		}
	}
	if next.StateTypes = ""; model.StateTypeProblem(head+"{A int32}", next) == "" {
		t.Error("a program that cannot convert state was accepted")
	}
}

func TestAMigrationIsUndoneOnlyBeforeItsFirstCheckpoint(t *testing.T) {
	const head, v1, v2 = "process/1; key string; state ", "{ID int; Tag string}", "{ID int; Tags []string}"
	for stored, refused := range map[string]bool{v1: false, v2: true} {
		u := upgrade{
			replaces: true, saved: map[string]statestore.StateComponent{"tags": {Label: head + stored}},
			running: []topology.Stage{{Component: "tags", Name: "tags", StateLabel: head + v2, StateTypes: head + v2 + "\n" + v1 + "\n" + v2}},
			stages:  []topology.Stage{{Component: "tags", Name: "tags", StateLabel: head + v1, StateTypes: head + v1}},
		}
		if err := u.check(); (err != nil) != refused {
			t.Errorf("%s: %v", stored, err)
		}
	}
}

func TestOnlyTheInboxOfASiteThatHasLeftIsKept(t *testing.T) {
	u := upgrade{
		stages: []topology.Stage{{Component: "sum", Name: "sum"}}, sites: map[string]string{"sum": "eu", "in": "asia"}, resumable: true,
		removed: []string{"sum.us.inbox", "old.asia.inbox", "my.own.inbox", "odd.eu.outbox"},
		saved:   map[string]statestore.StateComponent{"sum.us.inbox": {Label: "inbox/1; records"}, "my.own.inbox": {Label: "windows/1"}},
	}
	if got := fmt.Sprint(u.drops()); strings.Contains(got, "sum.us.inbox") || len(u.drops()) != 3*topology.MaxDataflowReplicas {
		t.Error(got)
	}
	u.resumable = false
	if !strings.Contains(fmt.Sprint(u.drops()), "sum.us.inbox") {
		t.Error("the inbox is kept for a build that does not record its removal")
	}
	u.removed = []string{"my.own.inbox"}
	if err := u.check(); err != nil {
		t.Error("a later build must list the inbox again:", err)
	}
}

func TestUpgradeOfADataflow(t *testing.T) {
	t.Parallel()
	stage := func(name string, replica int, tasks int32, label string) topology.Stage {
		return topology.Stage{Component: topology.StageComponent(name, replica), Name: name, Replica: replica, Tasks: tasks, StateLabel: label}
	}
	line := func(component string, tasks int32, label string, opened int64) statestore.StateComponent {
		return statestore.StateComponent{Topology: "flow", Component: component, Tasks: tasks, Label: label, Opened: opened}
	}
	known := []statestore.StateComponent{
		line("in", 2, "kafka", 5), line("counts", 32, "int64", 5),
		line("counts", 8, "string", 1), // of a supervisor that has been down since before "gust state rm"
		line("forgotten", 1, "int64", 1), line("unused", 1, "", 5),
	}
	records := map[stateapi.Name]bool{}
	for _, component := range []string{"in", "counts", "unused"} {
		records[stateapi.Name{Topology: "flow", Component: component}] = true
	}
	in, counts := stage("in", 0, 2, "kafka"), stage("counts", 0, 32, "int64")
	for name, c := range map[string]struct {
		stages  []topology.Stage
		removed []any
		want    string
	}{
		"the same":       {[]topology.Stage{in, counts}, nil, "[]"},
		"one more":       {[]topology.Stage{in, counts, stage("sums", 0, 32, "int64")}, nil, "[]"},
		"one removed":    {[]topology.Stage{in}, []any{"counts"}, "[counts=0 counts@2=0]"},
		"one missing":    {[]topology.Stage{in}, nil, `operator "counts" has state and is missing`},
		"other type":     {[]topology.Stage{in, stage("counts", 0, 32, "float64")}, nil, `"counts" has the type int64, and this build needs float64`},
		"other tasks":    {[]topology.Stage{stage("in", 0, 3, "kafka"), counts}, nil, `"in" had 2 tasks and now has 3`},
		"second replica": {[]topology.Stage{in, counts, stage("in", 1, 2, "kafka"), stage("counts", 1, 32, "int64")}, nil, "it ran with one replica"},
	} {
		u := newUpgrade(config.Conf{config.TopologyName: "flow", topology.RemovedKey: c.removed}, c.stages, slices.Clone(known), records)
		got := fmt.Sprint(u.drops())
		if err := u.check(); err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) || strings.HasPrefix(c.want, "[") && got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
