// SPDX-License-Identifier: Apache-2.0

// This file builds the graph of a topology and fills it with rates.

package rates

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// hidden reports whether a component or stream is internal: a system one, a checkpoint one, or the border.
func hidden(id string) bool {
	return stats.IsSystem(id) || strings.HasPrefix(id, "$checkpoint") || topology.AtGateway(id)
}

// Graph returns the components and edges of a topology, without sizes and rates.
func Graph(t *storm.StormTopology) monitor.Flow {
	f := monitor.Flow{
		Components: []monitor.Component{}, Edges: []monitor.Edge{}, Slots: []monitor.Slot{},
		Rates: unknownRates(),
	}
	for id, bolt := range t.Bolts {
		for in, g := range bolt.Common.Inputs {
			if !hidden(id) && !hidden(in.ComponentId) && !hidden(in.StreamId) {
				f.Edges = append(f.Edges, monitor.Edge{From: in.ComponentId, To: id, Stream: in.StreamId, Grouping: grouping(g), Fields: g.Fields, Silent: true})
			}
		}
	}
	slices.SortFunc(f.Edges, func(a, b monitor.Edge) int {
		return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To), cmp.Compare(a.Stream, b.Stream))
	})
	takers, listed := map[string][]string{}, map[string]bool{}
	for _, e := range f.Edges {
		takers[e.From] = append(takers[e.From], e.To)
	}
	list := func(kind string, ids []string) {
		for _, id := range ids {
			if !listed[id] && !hidden(id) {
				listed[id], f.Components = true, append(f.Components, monitor.Component{ID: id, Kind: kind, Rates: unknownRates()})
			}
		}
	}
	list(monitor.Spout, slices.Sorted(maps.Keys(t.Spouts)))
	for i := 0; i < len(f.Components); i++ { //nolint:intrange // the list grows
		list(monitor.Bolt, takers[f.Components[i].ID])
	}
	list(monitor.Bolt, slices.Sorted(maps.Keys(t.Bolts))) // those that no spout feeds
	return f
}

// grouping is the name by which a grouping is declared.
func grouping(g *storm.Grouping) string {
	if g.Fields != nil && len(g.Fields) == 0 {
		return "global"
	}
	return strings.TrimSuffix(strings.TrimSuffix(topology.GroupingName(g), "_object"), "_serialized")
}

// Inputs holds the inputs of Fill other than the statistics.
type Inputs struct {
	Now time.Time
	// Site is the name of this site if the topology spans sites.
	Site string
	// Down holds the workers known to be dead, and Blocked the sites whose border buffer accepts no more tuples.
	Down    map[*stats.Worker]bool
	Blocked map[string]bool
	// ShortOfCPU holds the workers that need more processors than they get.
	ShortOfCPU map[*stats.Worker]bool
	// Limits returns the limits of a component. It is called only if a bolt is busy or tuples wait.
	Limits func(component string) Limits
	// Shell reports whether a bolt runs in a child process. It may be nil.
	Shell func(component string) bool
}

// Fill puts the slots and the rates of the last reading into a Graph whose components have their sizes, and whose edges say whether
// they cross sites.
func (m *Meter) Fill(f *monitor.Flow, snapshot Inputs) {
	components, edges := map[string]*monitor.Component{}, map[[3]string]*monitor.Edge{}
	strains, tracked := map[string]*strain{}, map[string]bool{}
	for i := range f.Components {
		c := &f.Components[i]
		components[c.ID], strains[c.ID], c.Silent, c.Rates = c, &strain{}, c.Executors, monitor.Rates{}
	}
	for i := range f.Edges {
		e := &f.Edges[i]
		edges[[3]string{e.From, e.Stream, e.To}] = e
	}
	m.fillSlots(f, snapshot.Site)
	for i, rate := range m.executors {
		e := &m.last.Executors[i]
		c := components[e.Component]
		if c == nil {
			continue
		}
		if site := cmp.Or(e.Worker.Site, snapshot.Site); site != "" && !slices.Contains(c.Sites, site) {
			c.Sites = append(c.Sites, site)
		}
		if rate.secs == 0 || !m.believed(e.Worker, snapshot) {
			continue
		}
		rate.addTo(c)
		if c.Kind == monitor.Spout && (rate.sum.CompleteMillis > 0 || e.Counts.Emitted(trackingStream) > 0) {
			tracked[c.ID] = true
		}
		if g := e.Counts.Gauge(); c.Kind == monitor.Spout && g != nil {
			strains[c.ID].pending += float64(g.Pending)
		}
		if c.Kind == monitor.Bolt {
			busy := rate.addLoad(e, c, strains[c.ID], snapshot.Shell)
			m.executors[i].noteSaturation(e, c, busy, snapshot)
			addLate(c, e.Counts.Gauge())
			addUnmeasuredWork(e, c, snapshot.Shell)
		}
		for _, in := range rate.inputs {
			if edge := edges[[3]string{in.Source, in.Stream, c.ID}]; edge != nil {
				edge.Rate, edge.Failed = edge.Rate+float64(in.Executed)/rate.secs, edge.Failed+float64(in.Failed)/rate.secs
			}
		}
	}
	if !m.Dataflow {
		m.findStalls(f, components, snapshot)
	}
	total(f, tracked)
	if m.Dataflow {
		m.fillDataflow(f, components, snapshot)
	} else {
		findBackPressure(f, strains, snapshot.Limits)
	}
	for i := range f.Edges {
		if e := &f.Edges[i]; components[e.From] != nil {
			finishEdge(e, components[e.From], components[e.To], snapshot)
		}
	}
}

// addLate adds the late tuples of an executor to its bolt. g may be nil.
func addLate(c *monitor.Component, g *monitor.Gauge) {
	if g == nil || g.Late == 0 {
		return
	}
	if c.Late == 0 || g.LateAgoSecs < c.LateAgoSecs {
		c.LateAgoSecs = g.LateAgoSecs
	}
	c.Late += g.Late
	c.LateForMemory += min(max(g.LateForMemory, 0), g.Late)
}

// fillDataflow adds the statistics of a dataflow. Its workers measure back-pressure, so none is inferred.
func (m *Meter) fillDataflow(f *monitor.Flow, components map[string]*monitor.Component, snapshot Inputs) {
	f.Dataflow = m.last.Dataflow(func(w *stats.Worker) bool { return m.believed(w, snapshot) })
	for i := range f.Dataflow.Stages {
		s := &f.Dataflow.Stages[i]
		s.InRate, s.OutRate, s.Busy, s.Load, s.Blocked = round(s.InRate), round(s.OutRate), round(s.Busy), round(s.Load), round(s.Blocked)
		if c := components[s.ID]; c != nil {
			c.BackPressure = s.Bottleneck
		}
	}
}

// addTo adds an executor's rates to its component. Latency is in milliseconds per second until total divides it by the rate.
func (e executor) addTo(c *monitor.Component) {
	c.Silent = max(0, c.Silent-1)
	c.Emitted += float64(e.sum.Emitted) / e.secs
	taken := e.sum
	if c.Kind == monitor.Bolt { // ticks and checkpoints take time, but are none of the topology's tuples
		taken = sumOf(e.inputs)
	}
	c.Executed += float64(taken.Executed) / e.secs
	c.Acked += float64(taken.Acked) / e.secs
	c.Failed += float64(taken.Failed) / e.secs
	c.Latency += (taken.CompleteMillis + taken.ExecuteMillis) / e.secs
}

// capacity returns the fraction of time that an executor spent in execute. A single slow sample may be an outlier, which is weighted
// like twenty tuples, so the last ten minutes stand in for it.
func (e executor) capacity(of *stats.Executor) float64 {
	if rate := of.Counts.SampleRate(); rate > 1 && e.sum.Executed > 0 && e.samples(rate) < 2 {
		return of.Capacity()
	}
	share := e.sum.ExecuteMillis / 1000 / e.secs
	if e.sparse != nil {
		return min(share, 1)
	}
	return share
}

func unknownRates() monitor.Rates {
	return monitor.Rates{Unknown: monitor.UnknownRates{Emitted: true, Acked: true, Failed: true, Latency: true, Capacity: true}}
}

// total finishes the components and adds them up. tracked has the spouts whose tuples ackers track. The others have no latency.
func total(f *monitor.Flow, tracked map[string]bool) {
	f.Rates = unknownRates()
	completed, stuck := 0.0, false
	for i := range f.Components {
		c := &f.Components[i]
		slices.Sort(c.Sites)
		if c.Silent == c.Executors {
			c.Rates = unknownRates()
			continue
		}
		f.Emitted, f.Capacity, f.Unknown.Emitted = f.Emitted+c.Emitted, max(f.Capacity, c.Capacity), false
		tuples := c.Executed
		if c.Kind == monitor.Spout {
			if tracked[c.ID] {
				tuples, completed = c.Acked, completed+c.Acked
			}
			f.Acked, f.Failed, f.Latency = f.Acked+c.Acked, f.Failed+c.Failed, f.Latency+c.Latency
			f.Unknown.Acked, f.Unknown.Failed, c.Unknown.Capacity = false, false, true
		} else {
			f.Unknown.Capacity, stuck = false, stuck || c.Unknown.Capacity
		}
		c.Rates, c.Executed = finished(c.Rates, tuples), round(c.Executed)
	}
	f.Unknown.Capacity = f.Unknown.Capacity || stuck && f.Capacity == 0
	f.Rates = finished(f.Rates, completed)
}

func finished(r monitor.Rates, tuples float64) monitor.Rates {
	out := monitor.Rates{Emitted: round(r.Emitted), Acked: round(r.Acked), Failed: round(r.Failed), Capacity: round(r.Capacity), Unknown: r.Unknown}
	if out.Unknown.Latency = tuples == 0; tuples > 0 {
		out.Latency = round(r.Latency / tuples)
	}
	return out
}

// round rounds to four decimal places, and replaces NaN and huge values so that JSON can encode the result.
func round(x float64) float64 {
	if math.IsNaN(x) {
		return 0
	}
	return math.Round(min(x, 1e15)*1e4) / 1e4
}

func finishEdge(e *monitor.Edge, from, to *monitor.Component, snapshot Inputs) {
	e.Rate, e.Failed, e.Silent = round(e.Rate), round(e.Failed), to.Unknown.Emitted
	blocked := slices.Contains(from.Sites, snapshot.Site) && slices.ContainsFunc(to.Sites, func(site string) bool { return snapshot.Blocked[site] })
	heldAtBorder := e.CrossesSites && blocked
	e.BackPressure = to.BackPressure || heldAtBorder
}

func (m *Meter) fillSlots(f *monitor.Flow, site string) {
	f.Workers, f.Executors, f.Slots = len(m.last.Workers), len(m.last.Executors), make([]monitor.Slot, len(m.last.Workers))
	slots := make(map[*stats.Worker]*monitor.Slot, f.Workers)
	for i, w := range m.last.Workers {
		f.Slots[i] = monitor.Slot{
			Site: cmp.Or(w.Site, site), Supervisor: w.Supervisor, Host: w.Host, Port: w.Port, Components: []string{}, Uptime: w.Uptime, Time: int64(w.Time) * 1000,
		}
		slots[w], f.Time = &f.Slots[i], max(f.Time, f.Slots[i].Time)
	}
	for _, e := range m.last.Executors {
		s := slots[e.Worker]
		s.Executors++
		if n := len(s.Components); !hidden(e.Component) && (n == 0 || s.Components[n-1] != e.Component) {
			s.Components = append(s.Components, e.Component)
		}
	}
}
