// SPDX-License-Identifier: Apache-2.0

// This file is the part of "gust explain" that shows a dataflow's stages and guarantees.

package topologycmd

import (
	"cmp"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// The guarantees that a dataflow's program declares for its sources and sinks.
const (
	exactlyOnce = "exactly once"
	atLeastOnce = "at least once"
)

// explainedStage is a component that runs a stage of a dataflow.
type explainedStage struct {
	Name string `json:"name"`
	// Replica counts from 1.
	Replica int `json:"replica"`
	// Site is set if the dataflow names sites.
	Site string `json:"site,omitempty"`
	// Role is "source", "keyed", "sink", "outbox" or "inbox".
	Role      string   `json:"role"`
	Tasks     int32    `json:"tasks"`
	Operators []string `json:"operators"`
	// Inputs names the components that send to it.
	Inputs []string `json:"inputs"`
	// Guarantee is how often an input record affects the stage's results. Because names the sources and sinks that make it at least once.
	Guarantee string   `json:"guarantee"`
	Because   []string `json:"because,omitempty"`
}

// explainStages returns the stages of a dataflow by component, and the components of its first replica with each after its inputs.
func explainStages(t *storm.StormTopology) (stages map[string]*explainedStage, order []string) {
	stages = map[string]*explainedStage{}
	inboxes := slices.Collect(maps.Values(topology.StageSetting(t, topology.InboxKey)))
	for _, s := range topology.StagesOf(t) {
		stage := &explainedStage{Name: s.Name, Replica: s.Replica + 1, Role: "source", Tasks: s.Tasks, Inputs: []string{}, Guarantee: exactlyOnce}
		var common *storm.ComponentCommon
		if bolt := t.Bolts[s.Component]; bolt != nil {
			common, stage.Role = bolt.Common, "keyed"
		} else if spout := t.Spouts[s.Component]; spout != nil {
			common = spout.Common
		} else {
			continue
		}
		conf, _ := config.ParseJSON([]byte(common.GetJSONConf())) // StagesOf has read it
		stage.Operators = conf.Strings(topology.OperatorsKey)
		own := conf.String(topology.GuaranteeKey, "")
		if own != "" && stage.Role == "keyed" {
			stage.Role = "sink"
		}
		if stage.Site = conf.String(topology.SiteKey, ""); conf.Has(topology.InboxKey) {
			stage.Role = "outbox"
		} else if slices.Contains(inboxes, s.Component) {
			stage.Role = "inbox"
		}
		if own == atLeastOnce {
			stage.Because = []string{s.Name}
		}
		for from := range common.Inputs {
			if !strings.HasPrefix(from.ComponentId, "__") {
				stage.Inputs = append(stage.Inputs, from.ComponentId)
			}
		}
		slices.Sort(stage.Inputs)
		stages[s.Component] = stage
	}
	seen := map[string]bool{}
	var visit func(id string)
	visit = func(id string) {
		stage := stages[id]
		if stage == nil || seen[id] {
			return
		}
		seen[id] = true
		for _, from := range stage.Inputs {
			if visit(from); stages[from] != nil {
				stage.Because = append(stage.Because, stages[from].Because...)
			}
		}
		if stage.Because = slices.Compact(slices.Sorted(slices.Values(stage.Because))); len(stage.Because) > 0 {
			stage.Guarantee = atLeastOnce
		}
		if stage.Replica == 1 {
			order = append(order, id)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(stages)) {
		visit(id)
	}
	return stages, order
}

// printStages prints a table of a dataflow's stages, and what its guarantees mean. reason says why it runs on Go workers.
func printStages(out io.Writer, stages map[string]*explainedStage, order []string, reason string) error {
	repeats := false
	table := termtext.Table("Stage\tRole\tTasks\tInputs\tGuarantee\tOperators", order, func(id *string) []string {
		s := stages[*id]
		guarantee := s.Guarantee
		if len(s.Because) > 0 && !slices.Contains(s.Because, s.Name) {
			guarantee += ", because of " + strings.Join(s.Because, " and ")
		}
		repeats = repeats || len(s.Because) > 0
		role := s.Role
		if s.Site != "" {
			role += " in " + s.Site
		}
		return []string{s.Name, role, strconv.Itoa(int(s.Tasks)), cmp.Or(strings.Join(s.Inputs, ", "), "-"), guarantee, strings.Join(s.Operators, ", ")}
	})
	notes := []string{termtext.Linef("Each component runs on Go workers, because it is %s.", reason)}
	if len(stages) > len(order) {
		notes = append(notes, "The dataflow runs twice, on different machines. The components of its second replica have names that end in @2.")
	}
	if repeats {
		notes = append(notes, "After a failure, a stage that is at least once may count or write some records again.")
	}
	return termtext.PrintLines(out, termtext.Paragraphs(table, notes))
}
