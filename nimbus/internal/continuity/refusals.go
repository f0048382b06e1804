// SPDX-License-Identifier: Apache-2.0

// The words of a refusal, with the commands that end it.

package continuity

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/format/routing"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
)

// refusal explains some differences, and says how to accept all of them or to start empty.
func (in Input) refusal(refused []difference) error {
	var reasons, remedies, names, bolts, states []string
	for _, d := range refused {
		names = with(names, d.name)
		if len(reasons) < maxNamed {
			reasons = with(reasons, d.what)
			remedies = with(remedies, d.remedy)
		}
		if d.state != nil {
			bolts = with(bolts, d.state.Bolt)
			states = with(states, d.state.Name)
		}
	}
	text := fmt.Sprintf("%s. Either %s, or go on all the same with %s", strings.Join(reasons, "; and "), strings.Join(remedies, " and "),
		in.option("accept", config.GustUpdateAccepted, names))
	if len(bolts) > 0 {
		text += ", which leaves the stored entries as they are, and may crash the bolt or give wrong results"
	}
	switch {
	case len(bolts) == 0:
	case in.CannotEmpty:
		text += ". To start that state empty, kill the topology, and run: " + in.removal(states[0])
	default:
		text += ". To start that state empty, use " + in.option("remove", config.GustUpdateRemoved, bolts)
	}
	return in.refuse(text)
}

func (in Input) refuse(text string) error {
	if in.Kind == update.Submitted {
		return apierr.Invalid("Topology %s is not submitted: %s", in.topology(), text)
	}
	return apierr.Invalid("%s", text)
}

// option returns a flag of gust's commands with some values, and the setting that storm jar takes in its place.
func (in Input) option(flag, key string, values []string) string {
	var flags []string
	for _, value := range values {
		flags = append(flags, "--"+flag+" "+termtext.ShellWord(value))
	}
	if in.Kind == update.Restored {
		return strings.Join(flags, " ")
	}
	setting := values[0]
	if len(values) > 1 {
		list, _ := json.Marshal(values) // They are strings.
		setting = string(list)
	}
	if in.IsRebalance {
		return "-c " + termtext.ShellWord(key+"="+setting)
	}
	return fmt.Sprintf("%s (for storm jar, -c %s)", strings.Join(flags, " "), termtext.ShellWord(key+"="+setting))
}

func (in Input) removal(state string) string {
	return fmt.Sprintf("gust state rm %s --component %s --all-machines", termtext.ShellWord(in.topology()), termtext.ShellWord(state))
}

// mayBeLeft reports whether a version may run without a state.
func (in Input) mayBeLeft(s *State) bool {
	isRollback := in.Kind == update.Restored || in.Kind == update.Reverted
	return !s.InUse || isRollback || in.removes(s)
}

// refuseUnused returns nil if a state may be left behind. Its advice covers all states that the version would leave.
func (in Input) refuseUnused(s *State, why string) error {
	if in.mayBeLeft(s) {
		return nil
	}
	var bolts []string
	for i := range in.States {
		if other := &in.States[i]; other.InUse && in.whyUnused(other) != "" {
			bolts = with(bolts, other.Bolt)
		}
	}
	leave := "leave it behind with " + in.option("remove", config.GustUpdateRemoved, bolts)
	if in.Next.TaskCount(in.nameOf(s)) > 0 {
		return in.refuse(fmt.Sprintf("the state %.200q would be left behind, because %s. Either %s, or %s", s.Name, why, in.keeping(s), leave))
	}
	return in.refuse(fmt.Sprintf("the component %.200q has keyed state and is missing from the new version; keep its name, take the state along with %s, or %s",
		s.Bolt, in.option("rename", config.GustUpdateRenamed, []string{s.Bolt + "=NEW"}), leave))
}

// keeping says how a version would go on using a state.
func (in Input) keeping(s *State) string {
	isTrident := strings.HasPrefix(s.Name, s.Bolt+fieldstate.TridentInfix)
	switch {
	case isTrident && !in.Next.Conf.Bool(config.GustStateTrident, false):
		return "keep it with -c " + config.GustStateTrident + "=true"
	case s.Name != s.Bolt+fieldstate.Suffix || s.Basis == nil:
		return "submit the topology as before"
	}
	fields := map[string]any{}
	for i := range in.States {
		other := &in.States[i]
		if other.Basis == nil || len(other.Basis.Fields) == 0 || !other.InUse || in.Next.TaskCount(in.nameOf(other)) == 0 {
			continue
		}
		fields[in.nameOf(other)] = other.Basis.Fields
		if other.Basis.Fields[0] == "auto" {
			fields[in.nameOf(other)] = "auto"
		}
	}
	setting, _ := json.Marshal(fields) // It has only strings.
	return "keep it with -c " + termtext.ShellWord(config.GustStateFields+"="+string(setting))
}

func (in Input) tasksChanged(s *State, before, tasks int32) error {
	return apierr.Invalid("Component %s has keyed state of %d tasks and is submitted with %d; "+
		"to keep the state, submit it with the former number, or first run: gust state rescale %s %s=%d; "+
		"to start with empty state, set %s to drop, or remove it with %s",
		s.Name, before, tasks, termtext.ShellWord(in.topology()), termtext.ShellWord(s.Bolt), tasks, config.GustStateOnChange, in.removal(s.Name))
}

func (in Input) routingChanged(s *State, tasks int32, change *routing.Change) error {
	keep := "to keep the state, submit it with the former grouping"
	if change.Movable {
		keep = fmt.Sprintf("to move the entries, first run: gust state rescale %s %s=%d --fields %s",
			termtext.ShellWord(in.topology()), termtext.ShellWord(s.Bolt), tasks, termtext.ShellWord(strings.Join(change.Next.Fields, ",")))
	}
	return apierr.Invalid("Component %s has keyed state, and %v, so its keys would go to tasks that do not have their state; "+
		"%s; to leave the entries on their tasks, add -c %s=%s", s.Bolt, change, keep, config.GustStateRegrouped, termtext.ShellWord(in.nameOf(s)))
}
