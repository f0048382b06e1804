// SPDX-License-Identifier: Apache-2.0

// The words of a refusal, with the commands that end it.

package continuity

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/update"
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
	return fmt.Sprintf("%s (for storm jar, -c %s)", strings.Join(flags, " "), termtext.ShellWord(key+"="+setting))
}

func (in Input) removal(state string) string {
	return fmt.Sprintf("gust state rm %s --component %s --all-machines", termtext.ShellWord(in.topology()), termtext.ShellWord(state))
}

// refuseUnused returns nil if a state may be left behind.
func (in Input) refuseUnused(s *State, why string) error {
	isRollback := in.Kind == update.Restored || in.Kind == update.Reverted
	if !s.InUse || isRollback || in.removes(s) {
		return nil
	}
	leave := "leave it behind with " + in.option("remove", config.GustUpdateRemoved, []string{s.Bolt})
	if in.Next.TaskCount(in.nameOf(s)) > 0 {
		return in.refuse(fmt.Sprintf("the state %.200q would be left behind, because %s. Either submit the topology as before, or %s", s.Name, why, leave))
	}
	return in.refuse(fmt.Sprintf("the component %.200q has keyed state and is missing from the new version; keep its name, take the state along with %s, or %s",
		s.Bolt, in.option("rename", config.GustUpdateRenamed, []string{s.Bolt + "=NEW"}), leave))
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
