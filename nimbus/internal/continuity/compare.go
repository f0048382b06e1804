// SPDX-License-Identifier: Apache-2.0

// The comparison, and what follows from each difference.

package continuity

import (
	"cmp"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/format/routing"
	"github.com/gust-stream/gust/internal/kafkaspout"
	"github.com/gust-stream/gust/internal/state/basis"
	"github.com/gust-stream/gust/internal/state/discovery"
	"github.com/gust-stream/gust/nimbus/internal/model"
)

// State is what Nimbus knows about the states with one name in all tasks of a bolt.
type State struct {
	Name, Bolt string
	// Tasks has each number of tasks for which the state was written.
	Tasks []int32
	// Routing is nil if it is not known or does not matter.
	Routing routing.Inputs
	// Basis is nil if no version has recorded one.
	Basis *basis.Basis
	// InUse is false if the last version has left the state behind already, or if only a supervisor's old report mentions it.
	InUse bool
}

// Input is a new version and its surroundings.
type Input struct {
	Kind update.Kind
	Next *model.Code
	// States are those of the topology's name and owner, sorted by name.
	States  []State
	Renamed map[string]string
	// Accepted has the lasting differences that were accepted for the running version.
	Accepted []string
	// Others has the subscriptions of the other running topologies.
	Others []Neighbour
	// Report is the analysis of Next, which was asked about ChangedSettings. It may be nil.
	Report *discovery.Report
	// Converts is true if the states are rescaled and regrouped before the version starts.
	Converts bool
	// Admitted is true if the code has passed the checks that need no state, as that of a rollback or of a site part has.
	Admitted bool
	// CannotEmpty is true if there is no moment at which Nimbus could empty a state.
	CannotEmpty bool
	// IsRebalance is true if only the conf changes, by a command that has no flags for states.
	IsRebalance bool
}

// Neighbour is a Kafka spout of another topology.
type Neighbour struct {
	kafkaspout.Subscription
	Topology   string
	FeedsState bool
}

// Verdict says how a version that is not refused begins.
type Verdict struct {
	model.Fit
	// Accepted has the lasting differences that are accepted.
	Accepted []string
	Warnings []string
	// Read has the topics whose records each spout has given to the continued states. A spout has an empty list if its group is new to them.
	Read map[string][]string
}

// difference is one reason why a version would give wrong results.
type difference struct {
	// name is the name by which a user accepts it, and what describes it.
	name, what string
	// state is nil for a lasting difference, which is a property of the version alone.
	state *State
	// remedy is what else the user can do.
	remedy string
}

// maxNamed is how many differences one refusal explains.
const maxNamed = 5

// Compare returns the verdict on a version, or its refusal.
func Compare(in Input) (v Verdict, _ error) {
	var differences []difference
	var continued []*State
	for i := range in.States {
		s := &in.States[i]
		if why := in.whyUnused(s); why != "" {
			if err := in.refuseUnused(s, why); err != nil {
				return v, err
			}
			continue
		}
		dropped, err := in.compareLayout(s)
		if err != nil {
			return v, err
		}
		if dropped {
			v.Dropped = with(v.Dropped, s.Bolt)
			continue
		}
		continued = append(continued, s)
		differences = slices.Concat(differences, in.settingDifferences(s), in.abandonedFields(s), in.feedDifferences(s))
	}
	if in.Kind != update.Reverted {
		differences = slices.Concat(differences, in.sharedGroups(), in.lackingFields(), in.replayingSpouts())
		if refused := slices.DeleteFunc(differences, func(d difference) bool { return in.settle(d, &v) }); len(refused) > 0 {
			return v, in.refusal(refused)
		}
	}
	v.Unfit = slices.DeleteFunc(v.Unfit, func(bolt string) bool { return slices.Contains(v.Emptied, bolt) })
	v.Read = in.topicsRead(slices.DeleteFunc(continued, func(s *State) bool { return slices.Contains(v.Emptied, s.Bolt) }))
	return v, nil
}

// settle enters into a verdict what the user has chosen for a difference, and reports whether there is such a choice.
func (in Input) settle(d difference, v *Verdict) bool {
	accepted := slices.Contains(in.Next.Conf.Strings(config.GustUpdateAccepted), d.name)
	everAccepted := accepted || in.wasAccepted(d.name)
	switch {
	case d.state == nil && everAccepted:
		v.Accepted = with(v.Accepted, d.name)
	case d.state == nil:
		return false
	case accepted:
		v.Unfit = with(v.Unfit, d.state.Bolt)
		v.Warnings = with(v.Warnings, d.what+"; the state continues, as you have accepted")
	case in.CannotEmpty:
		return false
	case in.drops() || in.removes(d.state):
		v.Emptied = with(v.Emptied, d.state.Bolt)
		v.Warnings = with(v.Warnings, d.what+"; the state starts empty")
	default:
		return false
	}
	return true
}

// wasAccepted is also true for the first version that finds the states of an earlier release, which continue as they always have.
func (in Input) wasAccepted(name string) bool {
	return slices.Contains(in.Accepted, name) || slices.ContainsFunc(in.States, func(s State) bool {
		if s.Basis != nil {
			return slices.Contains(s.Basis.Accepted, name)
		}
		return s.InUse && in.Next.Bases[in.nameOf(&s)].Text != ""
	})
}

func (in Input) drops() bool { return in.Next.Conf.String(config.GustStateOnChange, "") == "drop" }

func (in Input) removes(s *State) bool {
	return slices.Contains(in.Next.Conf.Strings(config.GustUpdateRemoved), s.Bolt)
}

// nameOf returns the name that a state's bolt has in the new version.
func (in Input) nameOf(s *State) string { return cmp.Or(in.Renamed[s.Bolt], s.Bolt) }

func (in Input) topology() string { return in.Next.Conf.String(config.TopologyName, "") }

// with adds a text to a list that lacks it.
func with(list []string, text string) []string {
	if slices.Contains(list, text) {
		return list
	}
	return append(list, text)
}
