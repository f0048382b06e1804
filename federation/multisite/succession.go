// SPDX-License-Identifier: Apache-2.0

// This file decides how the tuples that were buffered for one version of a topology reach the next version.
//
// A buffered tuple names its tasks and its stream by numbers, which differ between versions. Each version therefore knows the wiring of the
// earlier versions that may have left tuples behind, and matches their edges with its own by name.

package multisite

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// MaxEarlier limits the earlier versions whose buffered tuples a version can take over. The buffers of a version that is left out stay on
// their disks.
const MaxEarlier = 32

// Succession is what a version of a topology needs to take over the buffers of earlier versions.
type Succession struct {
	Current Wiring `json:"current"`
	// Earlier has the wiring of each version that may have left buffered tuples, the oldest first. Its components already have the names
	// that they have in the current version.
	Earlier []Wiring `json:"earlier"`
}

// Wiring describes the edges between the user's components in one version.
type Wiring struct {
	ID    string `json:"id"`
	Edges []Edge `json:"edges"`
	// Kryo is a digest of the settings that decide how values of the user's own classes are encoded. If it differs between two versions,
	// buffered tuples with these values are not passed on.
	Kryo string `json:"kryo"`
}

// TaskRange is a component's range of task ids, which includes both ends.
type TaskRange struct {
	ID    string `json:"id"`
	First int32  `json:"first"`
	Last  int32  `json:"last"`
}

// Tasks returns the number of tasks.
func (r TaskRange) Tasks() int32 { return r.Last - r.First + 1 }

// Has reports whether a task is in the range.
func (r TaskRange) Has(task uint64) bool { return task >= uint64(r.First) && task <= uint64(r.Last) }

// Edge is one input of a bolt in one version of a topology, with what is needed to match its buffered tuples to an input of a later
// version.
type Edge struct {
	From TaskRange `json:"from"`
	To   TaskRange `json:"to"`
	// StreamID is the stream's id on the wire. Fields is a digest of the names of its fields, which must be equal in a version that takes
	// over its tuples.
	Stream   string `json:"stream"`
	StreamID uint64 `json:"stream_id"`
	Fields   string `json:"fields"`
	// Grouping is a topology.GroupingName. Keys has the positions of the fields of a fields grouping.
	Grouping string `json:"grouping"`
	Keys     []int  `json:"keys,omitempty"`
	// Regions has the regions of the bolt To. A buffered tuple names its region by an index into this list.
	Regions []string `json:"regions,omitempty"`
}

// Conversion tells a member how to fit its keyed states to a new version.
type Conversion struct {
	// Renamed has the new name of each renamed component.
	Renamed map[string]string `json:"renamed,omitempty"`
	// Restores is the number of the version to which a rollback returns, or 0. Automatic means that gust has begun the rollback itself,
	// after a failed update (update.Reverted).
	Restores  int  `json:"restores,omitempty"`
	Automatic bool `json:"automatic,omitempty"`
}

func digest(values ...any) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", values))
	return hex.EncodeToString(sum[:8])
}

// WiringOf returns the wiring of a topology's version, given that version's record, its conf, and its topology with the system components.
func WiringOf(s Record, conf config.Conf, system *storm.StormTopology) Wiring {
	w := Wiring{ID: s.ID, Kryo: digest(conf.Map(config.TopologyKryoRegister), conf.Strings(config.TopologyKryoDecorators))}
	components := map[string]Component{}
	for _, c := range s.Plan.Components {
		if c.placeable() {
			components[c.ID] = c
		}
	}
	for id, to := range components {
		if system.Bolts[id] == nil {
			continue
		}
		for input, grouping := range system.Bolts[id].Common.Inputs {
			from, placeable := components[input.ComponentId]
			if !placeable {
				continue
			}
			fields := fieldsOf(system, input)
			e := Edge{
				From: TaskRange{from.ID, from.First, from.Last}, To: TaskRange{id, to.First, to.Last},
				Stream: input.StreamId, StreamID: uint64(slices.Index(from.Streams, input.StreamId) + 1), Fields: digest(fields),
				Grouping: topology.GroupingName(grouping), Regions: s.Plan.Placement.Regions[id],
			}
			for _, key := range grouping.Fields {
				e.Keys = append(e.Keys, slices.Index(fields, key))
			}
			w.Edges = append(w.Edges, e)
		}
	}
	slices.SortFunc(w.Edges, func(a, b Edge) int {
		return cmp.Or(cmp.Compare(a.To.First, b.To.First), cmp.Compare(a.From.First, b.From.First), cmp.Compare(a.StreamID, b.StreamID))
	})
	return w
}

func fieldsOf(system *storm.StormTopology, stream *storm.GlobalStreamId) []string {
	var streams map[string]*storm.StreamInfo
	if spout := system.Spouts[stream.ComponentId]; spout != nil {
		streams = spout.Common.Streams
	} else if bolt := system.Bolts[stream.ComponentId]; bolt != nil {
		streams = bolt.Common.Streams
	}
	if info := streams[stream.StreamId]; info != nil {
		return info.OutputFields
	}
	return nil
}

// Renamed returns a copy of the wiring whose components are renamed by names, which maps old names to new names.
func (w Wiring) Renamed(names map[string]string) Wiring {
	w.Edges = slices.Clone(w.Edges)
	for i := range w.Edges {
		e := &w.Edges[i]
		e.From.ID = cmp.Or(names[e.From.ID], e.From.ID)
		e.To.ID = cmp.Or(names[e.To.ID], e.To.ID)
	}
	return w
}

// Continuation returns the edge of this version that takes over the buffered tuples of an earlier version's edge, or an error that says why
// no edge can. If regroup is true, each tuple's key fields choose its new task. Otherwise the new task follows from the index of the
// tuple's old task.
func (w Wiring) Continuation(old Edge) (next Edge, regroup bool, _ error) {
	i := slices.IndexFunc(w.Edges, func(e Edge) bool { return e.From.ID == old.From.ID && e.To.ID == old.To.ID && e.Stream == old.Stream })
	if i < 0 {
		return next, false, fmt.Errorf("%s no longer reads the stream %s of %s", old.To.ID, old.Stream, old.From.ID)
	}
	next = w.Edges[i]
	same := next.Grouping == old.Grouping && slices.Equal(next.Keys, old.Keys) && next.To.Tasks() == old.To.Tasks()
	switch {
	case next.Fields != old.Fields:
		return next, false, fmt.Errorf("the stream %s of %s has other fields", old.Stream, old.From.ID)
	case same, slices.Contains([]string{"shuffle", "none", "local_or_shuffle"}, next.Grouping):
		return next, false, nil
	case next.Grouping == "fields":
		return next, true, nil
	}
	return next, false, fmt.Errorf("%s has another grouping or number of tasks, and a gateway cannot apply the grouping %s", old.To.ID, next.Grouping)
}

// Misfit returns an error if the wiring w has no edge for tuples that gateways may have buffered for an earlier version. old is that
// version's wiring, and at is its placement. renamed maps the names of old's components to their names in w.
func (w Wiring) Misfit(old Wiring, at Placement, renamed map[string]string) error {
	for i, e := range old.Renamed(renamed).Edges {
		buffered := at.Crosses(old.Edges[i].From.ID, old.Edges[i].To.ID) || at.After(Placement{})
		if _, _, err := w.Continuation(e); err != nil && buffered {
			return err
		}
	}
	return nil
}

// IDs returns the ids of the earlier versions. s may be nil.
func (s *Succession) IDs() (ids []string) {
	if s == nil {
		return nil
	}
	for _, w := range s.Earlier {
		ids = append(ids, w.ID)
	}
	return ids
}

// Check refuses a succession that would not be safe to use. isVersion reports whether an id can belong to an earlier version, and thus
// names a directory that the topology may read. s may be nil.
func (s *Succession) Check(isVersion func(id string) bool) error {
	if s == nil {
		return nil
	}
	if len(s.Earlier) > MaxEarlier {
		return fmt.Errorf("it has %d earlier versions, but the limit is %d", len(s.Earlier), MaxEarlier)
	}
	for _, id := range s.IDs() {
		if !isVersion(id) {
			return fmt.Errorf("%.200q cannot be the id of an earlier version", id)
		}
	}
	malformed := func(r TaskRange) bool { return r.First < 1 || r.Last < r.First || r.Last > maxTasks }
	for _, w := range slices.Concat(s.Earlier, []Wiring{s.Current}) {
		for _, e := range w.Edges {
			if malformed(e.From) || malformed(e.To) || slices.ContainsFunc(e.Keys, func(key int) bool { return key < 0 }) {
				return fmt.Errorf("an edge of version %.200q is malformed", w.ID)
			}
		}
	}
	return nil
}

// Inheriting returns the first placement of a new version that takes over the previous version's buffers. old is the previous version's
// plan, and members lists the sites that may still have its buffered tuples. These sites stay members, and may send the tuples of the
// components that they have run. renamed has the components' new names.
func (p Plan) Inheriting(old Plan, members []string, renamed map[string]string) Placement {
	next := p.Placement
	next.Number++
	next.Members = sortedUnion(next.Members, members...)
	next.Why = "the gateways deliver the tuples that were buffered for the previous version"
	next.Had = map[string][]byte{}
	for _, site := range members {
		ran := map[string]bool{}
		for _, id := range old.ComponentsOf(site) {
			ran[cmp.Or(renamed[id], id)] = true
		}
		bits := make([]byte, maxTasks/8+1)
		for _, c := range p.Components {
			for task := c.First; task <= c.Last && ran[c.ID]; task++ {
				bits[task/8] |= 1 << (task % 8)
			}
		}
		next.Had[site] = bits
	}
	next.Had = p.hadWith(next)
	return next
}

// ComponentsOf returns the components of which a task runs or ran in a site.
func (p Plan) ComponentsOf(site string) (ids []string) {
	for _, c := range p.Components {
		for task := c.First; task <= c.Last; task++ {
			if p.Placement.Locate(c, task).Has(site) || p.Placement.Ran(site, uint64(task)) {
				ids = append(ids, c.ID)
				break
			}
		}
	}
	return ids
}

// OnlySite returns the site that runs all tasks of a component, or "" if there is none.
func (p Placement) OnlySite(component string) string {
	if sites := sortedUnion(p.Sites[component]); len(sites) == 1 {
		return sites[0]
	}
	return ""
}
