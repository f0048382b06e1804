// SPDX-License-Identifier: Apache-2.0

// This file compares what the analysis has found with a topology's configuration.

package discovery

import (
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// The values of [Field.How] for a field that is not selected. A refused one also makes auto skip its bolt.
const (
	refused    = "refused"
	notCovered = "not covered"
)

// Field is a field that changes while tuples are processed.
type Field struct {
	Path string `json:"path"`
	// How is "compact map", "tracked map", "snapshot", "refused" or "not covered".
	How    string `json:"how"`
	Reason string `json:"reason"`
	// Emitted says that the values of a tracked map are emitted. It needs snapshots if a bolt that gets them may change them.
	Emitted bool `json:"emitted,omitempty"`
	// Needs has the paths of the other fields on which this one or an emit may depend, and that a restart resets unless they are kept.
	Needs []string `json:"needs,omitempty"`
	// Kept says that the running topology's configuration selects it.
	Kept bool `json:"kept"`
	// Cost is nil unless a worker has noted it.
	Cost *Cost `json:"cost,omitempty"`
}

func (f Field) canBeKept() bool { return f.How != refused && f.How != notCovered }

// TridentState describes a topology's use of MemoryMapState.
type TridentState struct {
	Kept bool `json:"kept"`
}

// Component is the state of one bolt or spout.
type Component struct {
	Class  string  `json:"class,omitempty"`
	Fields []Field `json:"fields,omitempty"`
	// Unknown has the paths that the configuration names and the class lacks, each with the paths that exist in its place.
	Unknown map[string][]string `json:"unknown,omitempty"`
	// Position has the fields in which a spout seems to have its only position in its input.
	Position []string `json:"position,omitempty"`
	// Results has the fields with which a result may be lost, unless they are kept.
	Results []string `json:"results,omitempty"`
	// Shaping has those of the settings in question that shape the kept fields.
	Shaping []string `json:"shaping,omitempty"`
	// Lacking has the fields on which the named ones depend, and that are not named.
	Lacking []string `json:"lacking,omitempty"`
	// Replays is "a file" or "a fixed list" if a spout certainly reads that from its start after each restart.
	Replays string `json:"replays,omitempty"`
	// Holders has the fields in which a bolt may hold acked input, and is nil if that is not known. Defers names a library's method to which it
	// gives input without waiting.
	Holders []string `json:"holders,omitempty"`
	Defers  string   `json:"defers,omitempty"`
	// Input is "reads", "forwards" or "changes", by what a bolt does with the mutable values in its tuples.
	Input string `json:"input,omitempty"`
	// Refusal says why none of its fields can be kept.
	Refusal string `json:"refusal,omitempty"`
	// Error says why it was not analysed.
	Error   string        `json:"error,omitempty"`
	Trident *TridentState `json:"trident,omitempty"`

	classes  []string
	named    []string
	settings []string
	spout    bool
}

func (c *Component) skippedByAuto() bool {
	return slices.ContainsFunc(c.Fields, func(f Field) bool { return f.How == refused })
}

// Unkept returns those of some fields that the configuration does not keep.
func (c *Component) Unkept(paths []string) []string {
	return slices.DeleteFunc(slices.Clone(paths), func(path string) bool {
		return slices.ContainsFunc(c.Fields, func(f Field) bool { return f.Path == path && f.Kept })
	})
}

// missing returns the paths of the fields that the kept ones need, and that are not kept.
func (c *Component) missing() (paths []string) {
	for _, f := range c.Fields {
		needed := slices.ContainsFunc(c.Fields, func(other Field) bool { return other.Kept && slices.Contains(other.Needs, f.Path) })
		if needed && !f.Kept {
			paths = append(paths, f.Path)
		}
	}
	return paths
}

// Report is the state of a topology's Java components.
type Report struct {
	Components map[string]*Component `json:"components"`
	// Configuration has the keys to set so that more is kept, or kept at a lower cost. Their values include what is kept already.
	Configuration map[string]any `json:"configuration,omitempty"`
	// Failure says why the analysis could not run at all, or is nil.
	Failure error `json:"-"`
}

// Complete reports whether every component was analysed.
func (r Report) Complete() bool {
	return !slices.ContainsFunc(slices.Collect(maps.Values(r.Components)), func(c *Component) bool { return c.Error != "" })
}

// limitsPending reports whether a spout has a limit of pending tuples, which may be its own.
func limitsPending(conf config.Conf, t *storm.StormTopology) bool {
	ofTopology := conf.Int(config.TopologyMaxSpoutPending, 0)
	return slices.ContainsFunc(slices.Collect(maps.Keys(t.Spouts)), func(id string) bool {
		return topology.ComponentConf(t, id).Int(config.TopologyMaxSpoutPending, ofTopology) > 0
	})
}

func newReport(components map[string]*Component, conf config.Conf, t *storm.StormTopology, onStorm bool) Report {
	// A submit to gust turns the fast path on, unless the conf says otherwise.
	limited := limitsPending(conf, t) && conf.Bool(config.GustWorkerJavaFast, onStorm)
	if onStorm {
		conf = config.Conf{}
	}
	r := Report{Components: components, Configuration: map[string]any{}}
	settings, _ := fieldstate.Parse(conf[config.GustStateFields]) // Nimbus has checked it.
	wanted := map[string]any{}
	maps.Copy(wanted, conf.Map(config.GustStateFields))
	for id, c := range components {
		if c.Trident != nil {
			if c.Trident.Kept = conf.Bool(config.GustStateTrident, false); !c.Trident.Kept {
				r.Configuration[config.GustStateTrident] = true
			}
		}
		named := settings.Components[id]
		known := slices.DeleteFunc(append([]string{}, named...), func(path string) bool { return c.Unknown[path] != nil })
		if missing := c.markKept(known, settings.Covers(id) && named == nil); len(missing)+len(c.Unknown) > 0 {
			wanted[id] = append(known, missing...)
			r.Configuration[config.GustStateFields] = wanted
		}
	}
	keepsFields := conf[config.GustStateFields] != nil || r.Configuration[config.GustStateFields] != nil
	if keepsFields && limited && conf[config.GustStateFieldsMaxWaiting] == nil {
		r.Configuration[config.GustStateFieldsMaxWaiting] = fieldstate.AdvisedWaiting
	}
	return r
}

// markKept marks the fields that the configuration selects, and returns the others that auto would select.
func (c *Component) markKept(named []string, auto bool) (missing []string) {
	skipped := c.skippedByAuto()
	for i := range c.Fields {
		f := &c.Fields[i]
		if c.spout {
			f.How, f.Reason = notCovered, "it belongs to a spout"
		}
		selected := f.canBeKept() && !skipped
		f.Kept = auto && selected || slices.Contains(named, f.Path)
		if outer := slices.IndexFunc(named, func(path string) bool { return strings.HasPrefix(f.Path, path+".") }); outer >= 0 {
			f.Kept, f.How, f.Reason = true, "snapshot", "it is kept as part of "+named[outer]
		}
		if selected && !f.Kept {
			missing = append(missing, f.Path)
		}
	}
	return missing
}

// Obstacle returns why auto keeps none of the fields of a bolt although it may have results, or "".
func (c *Component) Obstacle() string {
	if i := slices.IndexFunc(c.Fields, func(f Field) bool { return f.How == refused }); i >= 0 {
		return "its field " + c.Fields[i].Path + " cannot be kept, as " + c.Fields[i].Reason
	}
	return c.Refusal
}
