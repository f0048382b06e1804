// SPDX-License-Identifier: Apache-2.0

package recovery

// This file decides what becomes of a checkpoint that a failure has interrupted.
//
// A task commits checkpoint n only after all tasks have prepared it, and prepares n+1 only after it has committed n. If any task has
// committed n, all others can therefore do so too, and they must. If none has, no sink has made its output visible, so n may be dropped.
// It is still committed if every task has prepared it, which saves a replay. A job with stages that outlive their removal drops it,
// because those must not be the first to commit.
//
// A crash while the decision is being applied does not change it. The first commit is found by the next attempt, and so is the first
// task that lacks the prepared batch, because no task prepares again until all have applied the decision.

import (
	"errors"
	"fmt"
	"slices"
)

// Report is what a task's store shows after it has been opened.
type Report struct{ Committed, Prepared TxID }

// Input is everything that the workers have told each other.
type Input struct {
	// Build is the running build, and Removed names the stages whose state the user has chosen to abandon.
	Build   Build
	Removed []string
	// Reports has a report for each task of each stage of Build.
	Reports [][]Report
	// Previous is the build that is stored with the highest committed id in Reports.
	Previous Build
	// Retired is stored with Previous. Outlives reports whether a stage keeps its state when it is removed, and may be nil.
	Retired  Retired
	Outlives func(Stage) bool
	// Known is the highest checkpoint that any of the processes remembers having committed.
	Known int64
	// Convertible returns why a stage of Build cannot convert a state of another type, or nil. If it is nil itself, none can.
	Convertible func(stage int, stateType string) error
}

// Decision says where the job continues.
type Decision struct {
	// Commit is the checkpoint to continue from, or 0. A task commits its prepared batch if it has this id, and otherwise drops it.
	Commit TxID
	// Fresh says for each stage whether it is no part of that checkpoint. It then starts empty, whatever its stores have, unless Returning
	// has an earlier checkpoint from which it continues.
	Fresh     []bool
	Returning []TxID
	// Retired is what the first checkpoint stores beside the build.
	Retired Retired
	// Convert has the type of each stage's stored state if it must be converted, and otherwise "".
	Convert []string
}

// Decide returns the decision, or an error that says why the job must not run. After an error, no store may be changed.
func Decide(in Input) (Decision, error) {
	d := Decision{Fresh: make([]bool, len(in.Build)), Convert: make([]string, len(in.Build))}
	for _, reports := range in.Reports {
		for _, r := range reports {
			d.Commit = max(d.Commit, r.Committed)
		}
	}
	d.Retired = retire(in, d.Commit)
	// The prepared batches of another build are dropped, because it may have had stages that have not prepared.
	next := preparedByAll(in.Reports)
	ordered := in.Outlives != nil && slices.ContainsFunc(in.Build, in.Outlives)
	if next.Checkpoint() == d.Commit.Checkpoint()+1 && next.writtenBy(in.Build) && !ordered {
		d.Commit = next
	} else if err := errors.Join(match(in, d), reconcile(in, d)); err != nil {
		return Decision{}, err
	}
	if n := d.Commit.Checkpoint(); n < in.Known {
		return Decision{}, fmt.Errorf("checkpoint %d was committed, but the stored state is that of checkpoint %d; %s", in.Known, n, stateLost)
	}
	d.Returning = returning(in, d.Fresh)
	return d, nil
}

// stateLost ends the error about a job whose tasks cannot reach a common checkpoint.
const stateLost = "state has been lost; kill the job, restore an export with gust state import --force " +
	"or remove all of its state with gust state rm --all-machines, and submit it again"

// preparedByAll returns the id that all tasks have prepared, or 0.
func preparedByAll(all [][]Report) TxID {
	id := all[0][0].Prepared
	for _, reports := range all {
		if slices.ContainsFunc(reports, func(r Report) bool { return r.Prepared != id }) {
			return 0
		}
	}
	return id
}

// match compares the stages of two builds by name, and marks those that start empty or convert their state.
func match(in Input, d Decision) error {
	for i, s := range in.Build {
		d.Fresh[i] = !slices.Contains(in.Previous, s)
	}
	var errs []error
	for _, old := range in.Previous {
		if slices.Contains(in.Build, old) || slices.Contains(in.Removed, old.Name) {
			continue
		}
		problem, remedy := "", "rename the operator and list its old name"
		switch i := slices.IndexFunc(in.Build, func(s Stage) bool { return s.Name == old.Name }); {
		case i < 0:
			problem, remedy = "has state, but is missing from this build", "list its name"
		case in.Build[i].Tasks != old.Tasks:
			problem = fmt.Sprintf("has state for %d tasks, but this build gives it %d", old.Tasks, in.Build[i].Tasks)
		default:
			problem = fmt.Sprintf("has state of type %q, but this build needs %q", old.StateType, in.Build[i].StateType)
			if in.Convertible == nil {
				break
			}
			err := in.Convertible(i, old.StateType)
			if err == nil {
				d.Fresh[i], d.Convert[i] = false, old.StateType
				continue
			}
			problem += fmt.Sprintf(" (%v)", err)
		}
		errs = append(errs, fmt.Errorf("operator %q %s; undo the change, or %s in Dataflow.Removed to abandon its state", old.Name, problem, remedy))
	}
	return errors.Join(errs...)
}

// reconcile checks that every task that continues can reach the checkpoint, and that none is ahead of it.
func reconcile(in Input, d Decision) error {
	n := d.Commit.Checkpoint()
	for i, reports := range in.Reports {
		for task, r := range reports {
			var problem string
			switch {
			case r.Prepared.Checkpoint() > n+1:
				problem = fmt.Sprintf("has prepared checkpoint %d, but no task has committed the one before", r.Prepared.Checkpoint())
			case d.Fresh[i] || r.Committed == d.Commit || r.Prepared == d.Commit:
				continue
			case r.Committed == 0:
				problem = fmt.Sprintf("has no state, but other tasks have committed checkpoint %d", n)
			default:
				problem = fmt.Sprintf("has the state of checkpoint %d (transaction %d), but other tasks have committed checkpoint %d (transaction %d)",
					r.Committed.Checkpoint(), r.Committed, n, d.Commit)
			}
			return fmt.Errorf("task %d of operator %q %s; %s", task, in.Build[i].Name, problem, stateLost)
		}
	}
	return nil
}
