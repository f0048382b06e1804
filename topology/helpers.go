// SPDX-License-Identifier: Apache-2.0

// This file makes room for copies of bolts, and finds it again in a stored topology.

package topology

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// HelpersSuffix behind a bolt's id is the id of the component whose tasks are its copies.
	HelpersSuffix = ".copies"
	// HelperStream leads from a task to its copies. Workers refuse a stored stream whose name begins with two underscores.
	HelperStream = "$copy"
	// MergeStream leads back.
	MergeStream = "$merge"

	maxHelpers = 64
)

// Merge says how what a task and its copies emit becomes what the task alone would have emitted. docs/develop/hot-keys.md says for which bolts each is right.
type Merge string

// The merges.
const (
	Sum     Merge = "sum"
	Min     Merge = "min"
	Max     Merge = "max"
	Concat  Merge = "concat"
	Ordered Merge = "ordered"
)

// Folds says whether a merge makes one number of several.
func (m Merge) Folds() bool { return m == Sum || m == Min || m == Max }

// Helpers is a bolt's entry in gust.topology.copies.
type Helpers struct {
	Merge Merge `json:"merge"`
	// Value is the output field that is folded, among tuples of a stream that agree in the fields of Key. Streams without it pass as they are.
	Value string   `json:"value,omitempty"`
	Key   []string `json:"key"`
	// Most is for how many copies each task has room.
	Most int `json:"most"`
	// Auto lets Nimbus use that room by itself.
	Auto bool `json:"auto,omitempty"`
}

// IsHelperStream says whether a stream runs between a task and its copies. Components are not told of such.
func IsHelperStream(stream string) bool { return stream == HelperStream || stream == MergeStream }

// Original is the bolt that a component holds the copies of, or the component itself.
func Original(t *storm.StormTopology, id string) string {
	if b := t.Bolts[id]; b != nil && b.GetCommon() != nil && b.Common.Streams[MergeStream] != nil {
		return strings.TrimSuffix(id, HelpersSuffix)
	}
	return id
}

// HelpersOf is what a normalized topology declares of a bolt. It is kept with the copies, so that no later conf changes it.
func HelpersOf(t *storm.StormTopology, id string) (Helpers, bool) {
	if t.Bolts[id] == nil || Original(t, id+HelpersSuffix) != id {
		return Helpers{}, false
	}
	own, err := component{id, t.Bolts[id+HelpersSuffix].Common}.conf()
	if err != nil {
		return Helpers{}, false
	}
	c, err := readHelpers(own.Map(config.GustTopologyCopies)[id])
	return c, err == nil
}

func readHelpers(entry any) (Helpers, error) {
	c := Helpers{Most: 3}
	switch err := config.Decode(entry, &c); {
	case err != nil:
		return c, fmt.Errorf("it takes a map with merge, value, key, most and auto: %w", err)
	case !c.Merge.Folds() && c.Merge != Concat && c.Merge != Ordered:
		return c, fmt.Errorf("merge is %q; there are sum, min, max, concat and ordered", c.Merge)
	case c.Merge.Folds() && (c.Value == "" || c.Key == nil || slices.Contains(c.Key, c.Value)):
		return c, fmt.Errorf("merge %s needs value, an output field, and key, a list of others that may be empty", c.Merge)
	case !c.Merge.Folds() && (c.Value != "" || c.Key != nil):
		return c, fmt.Errorf("merge %s takes neither value nor key", c.Merge)
	case c.Most < 1 || c.Most > maxHelpers:
		return c, fmt.Errorf("most is %d; it takes 1 to %d", c.Most, maxHelpers)
	}
	return c, nil
}

// addHelpers changes a cloned topology whose tasks are counted.
func addHelpers(conf config.Conf, t *storm.StormTopology) error {
	for _, c := range components(t) {
		if c.common.Streams[HelperStream] != nil || c.common.Streams[MergeStream] != nil {
			return invalid("Component: [%s] declares stream %s or %s, which are reserved for the system", c.id, HelperStream, MergeStream)
		}
	}
	declared := conf.Map(config.GustTopologyCopies)
	for _, id := range slices.Sorted(maps.Keys(declared)) {
		c, err := readHelpers(declared[id])
		if err := cmp.Or(err, c.fit(t, id)); err != nil {
			return invalid("%s, %s: %v", config.GustTopologyCopies, id, err)
		}
		original := component{id, t.Bolts[id].Common}
		own, err := original.conf()
		if err != nil {
			return err
		}
		// Each copy is an executor, and belongs to one task: what it emits at a tick could not be told apart otherwise.
		tasks := int32(min(own.Int(config.TopologyTasks, 1)*int64(c.Most), maxTasks+1))
		own[config.TopologyTasks], own[config.GustTopologyCopies] = int64(tasks), map[string]any{id: declared[id]}
		copies := component{id + HelpersSuffix, cloneCommon(original.common)}
		copies.common.ParallelismHint = &tasks
		copies.common.Inputs = map[*storm.GlobalStreamId]*storm.Grouping{stream(id, HelperStream): {Direct: &storm.NullStruct{}}}
		copies.common.Streams[MergeStream] = &storm.StreamInfo{OutputFields: []string{"life", "number", "outcome", "emits"}, Direct: true}
		original.common.Inputs[stream(copies.id, MergeStream)] = &storm.Grouping{Direct: &storm.NullStruct{}}
		original.common.Streams[HelperStream] = &storm.StreamInfo{OutputFields: []string{"task", "stream", "turn", "values"}, Direct: true}
		if err := copies.setConf(own); err != nil {
			return err
		}
		t.Bolts[copies.id] = &storm.Bolt{BoltObject: t.Bolts[id].BoltObject, Common: copies.common}
	}
	return nil
}

// fit says why a component cannot have these copies.
func (c Helpers) fit(t *storm.StormTopology, id string) error {
	switch {
	case t.Bolts[id] == nil || Original(t, id) != id:
		return errors.New("there is no such bolt")
	case t.Bolts[id+HelpersSuffix] != nil || t.Spouts[id+HelpersSuffix] != nil:
		return fmt.Errorf("its helper instances need the component id %s, which is taken", id+HelpersSuffix)
	}
	streams, folded := t.Bolts[id].Common.Streams, false
	for _, name := range slices.Sorted(maps.Keys(streams)) {
		s := streams[name]
		if s.GetDirect() {
			return fmt.Errorf("its stream %s is direct, and merging cannot preserve the target task of a direct emit", name)
		}
		if !c.Merge.Folds() || !slices.Contains(s.OutputFields, c.Value) {
			continue
		}
		folded = true
		for _, field := range c.Key {
			if !slices.Contains(s.OutputFields, field) {
				return fmt.Errorf("its stream %s has no field %s, only %q", name, field, s.OutputFields)
			}
		}
	}
	if c.Merge.Folds() && !folded {
		return fmt.Errorf("none of its streams has the field %s", c.Value)
	}
	return nil
}
