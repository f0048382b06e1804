// SPDX-License-Identifier: Apache-2.0

package engine

// This file rewrites the engine's own records when the number of a stage's tasks changes. The values of such a stage are converted too.
//
// Every task stores the build that wrote its checkpoint, and a recovery may read it from any of them. The record is therefore rewritten in
// all stages, also in those whose tasks stay as they are. The new tasks of a stage all get the records of its first old task.

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"github.com/gust-stream/gust/dataflow/internal/catalog"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/recovery"
)

// NewRescaler returns the graph.Rescaler for all entries of a stage that had from tasks and is to have to. If the numbers are equal,
// the stage need not be in g. renamed has the new name of each stage that has one.
func NewRescaler(g *graph.Graph, stage string, from, to int, renamed map[string]string) (graph.Rescaler, error) {
	r := &rescaler{graph: g, renamed: renamed, to: to, txids: make([][]byte, from)}
	if from == to {
		return r, nil
	}
	i := slices.IndexFunc(g.Stages, func(s graph.Stage) bool { return s.Name == stage })
	switch {
	case i < 0 || g.Stages[i].Tasks != to:
		return nil, fmt.Errorf("this build has no operator %q with %d tasks", stage, to)
	case g.Stages[i].Rescale == nil:
		return nil, fmt.Errorf("%q had %d tasks and now has %d, but this source cannot divide its state; rename it, and list the old name in Dataflow.Removed", stage, from, to)
	}
	r.stage, r.operator = &g.Stages[i], g.Stages[i].Rescale(from, to)
	return r, nil
}

type rescaler struct {
	graph   *graph.Graph
	renamed map[string]string
	to      int
	// stage and operator are nil if the number of tasks stays the same.
	stage    *graph.Stage
	operator graph.Rescaler
	// convert is nil unless the state has the type of an earlier build, which is stateType. migrations is the value of keyMigrations.
	convert    graph.Conversion
	stateType  string
	migrations []byte
	// txids has the checkpoint of each old task. refusal is the operator's first error, which a changed type would explain.
	txids   [][]byte
	refusal error
}

func (r *rescaler) Survey(task int, key, value []byte) error {
	switch {
	case r.operator == nil:
	case string(key) == keyTxID:
		r.txids[task] = bytes.Clone(value)
	case string(key) == keyBuild:
		return r.checkType(value)
	case string(key) == keyMigrations:
		r.migrations = bytes.Clone(value)
	case len(key) > 0 && key[0] != 0 && r.refusal == nil:
		r.refusal = r.operator.Survey(task, key, value)
	}
	return nil
}

func (r *rescaler) checkType(stored []byte) error {
	build, err := recovery.DecodeBuild(stored)
	for _, old := range build {
		if cmp.Or(r.renamed[old.Name], old.Name) != r.stage.Name || old.StateType == r.stage.StateType || r.convert != nil {
			continue
		}
		r.stateType = old.StateType
		if r.convert, err = conversion(r.stage, old.StateType); err != nil {
			return fmt.Errorf("the state has the type %q, but this build needs %q: %w", old.StateType, r.stage.StateType, err)
		}
	}
	return err
}

func (r *rescaler) Plan(emit graph.Emit) error {
	if r.operator == nil || r.refusal != nil {
		return r.refusal
	}
	if r.convert != nil {
		if err := checkUndoing(r.stage, r.stateType, r.migrations); err != nil {
			return err
		}
	}
	for task, txid := range r.txids {
		if !bytes.Equal(txid, r.txids[0]) {
			return fmt.Errorf("tasks 0 and %d have the states of different checkpoints; state has been lost", task)
		}
	}
	if r.txids[0] == nil { // The stage has never taken a checkpoint, so it stays empty.
		return nil
	}
	return r.operator.Plan(emit)
}

func (r *rescaler) Route(task int, key, value []byte, emit graph.Emit) (err error) {
	if string(key) == keyBuild {
		if value, err = r.rewrite(value); err != nil {
			return err
		}
	}
	switch {
	case r.operator == nil:
		emit(task, key, value)
	case catalog.Owns(key): // it describes an old task
	case len(key) > 0 && key[0] != 0:
		if r.convert != nil {
			if converted, err := r.convert(key, value); err != nil {
				return fmt.Errorf("convert the state: %w", err)
			} else if converted != nil {
				value = converted
			}
		}
		return r.operator.Route(task, key, value, emit)
	case task == 0:
		for next := range r.to {
			emit(next, key, value)
		}
	}
	return nil
}

// rewrite gives the stages of a stored build their new names and numbers of tasks, and those that are rescaled their new types.
func (r *rescaler) rewrite(stored []byte) ([]byte, error) {
	build, err := recovery.DecodeBuild(stored)
	for i, old := range build {
		build[i].Name = cmp.Or(r.renamed[old.Name], old.Name)
		for _, s := range r.graph.Stages {
			if s.Rescale != nil && s.Name == build[i].Name && s.Tasks != old.Tasks {
				build[i].Tasks, build[i].StateType = s.Tasks, s.StateType
			}
		}
	}
	return build.Append(nil), err
}
