// SPDX-License-Identifier: Apache-2.0

// The snapshot of the records that other parts read, and the questions that it answers.

package replication

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/storm"
)

// defaultSpreadMB is gust.state.spread.mb where no conf has it.
const defaultSpreadMB = 256

// snapshot is an immutable summary of the records. A layout is the version of the replication protocol that a supervisor has
// registered.
type snapshot struct {
	// topologies holds the names of the topologies that have keyed state, and components the same by componentOf.
	topologies map[string]bool
	components map[stateapi.Name]bool
	// nodes and states hold the layout of each supervisor and of each state. Both are nil while all supervisors have the same layout.
	nodes  map[string]int
	states map[stateapi.Name]int

	// recovering has the states that are being recovered, by their new primary.
	recovering map[replica.Peer][]stateapi.Name
	// unhindered has those of them that wait for neither a lost supervisor nor another site.
	unhindered map[replica.Peer][]stateapi.Name
	// degraded is indexed by topologyOf.
	degraded map[stateapi.Name][]problems.State
	// stale lists the records of states that have a newer version in another site.
	stale []replica.SetRecord
	// holdings lists this site's states for other sites. It is nil if the cluster is not a site.
	holdings []multisite.Holding
	// hosts holds the registered replica hosts.
	hosts map[string]statestore.Host
	// tasks is the result of recordSet.taskCounts, indexed by withoutTask.
	tasks map[stateapi.Name][]int32
	// bolts is the result of recordSet.bolts.
	bolts map[stateapi.Name]string
	// routings is the result of recordSet.routings.
	routings map[stateapi.Name]stateRouting
	// removed holds the states that were removed and have not begun again.
	removed map[stateapi.Name]bool
	// missed is the result of recordSet.missed.
	missed gapped
	// orphans is the result of recordSet.orphans.
	orphans []string
	// held and returns are the results of recordSet.holders.
	held    map[stateapi.Name][]heldState
	returns map[stateapi.Name]replica.Peer
	// surveyed is set if no running supervisor has yet to report its states.
	surveyed bool
	// halted is recordSet.halted, and term that of the survey.
	halted []stateapi.Name
	term   uint64
}

// snapshot summarizes the records.
func (s *recordSet) snapshot() *snapshot {
	p := &snapshot{topologies: map[string]bool{}, components: map[stateapi.Name]bool{}, degraded: s.degraded()}
	p.recovering = s.recovering(func(*knownRecord) bool { return true })
	p.unhindered = s.recovering(func(k *knownRecord) bool { return k.Fetch == "" && len(k.Missing) == 0 })
	for name, k := range s.records {
		p.topologies[name.Topology] = true
		p.components[withoutTask(name)], p.components[s.componentOf(name)] = true, true
		if k.Left != "" {
			p.stale = append(p.stale, k.SetRecord())
		}
	}
	for name, c := range s.conflicts() {
		p.degraded[topologyOf(name)] = append(p.degraded[topologyOf(name)], c)
	}
	for name, c := range s.gaps() {
		p.degraded[topologyOf(name)] = append(p.degraded[topologyOf(name)], c)
	}
	p.tasks = s.taskCounts(withoutTask)
	for name, tasks := range s.unconfirmed() {
		isHalted := slices.ContainsFunc(s.halted, func(task stateapi.Name) bool { return withoutTask(task) == name })
		p.degraded[topologyOf(name)] = append(p.degraded[topologyOf(name)], problems.State{Component: name.Component, Unconfirmed: tasks, Halted: isHalted})
	}
	p.halted = s.halted
	p.term = s.survey.term
	p.hosts = s.peers
	p.bolts = s.bolts()
	p.routings = s.routings()
	p.removed = map[stateapi.Name]bool{}
	for name := range s.removals {
		p.removed[name] = !s.recordOf(name).Exists()
	}
	p.missed = s.missed()
	p.orphans = s.orphans()
	p.held, p.returns = s.holders()
	p.surveyed = !s.survey.pending && !s.survey.unheard
	if s.here != "" {
		p.holdings = s.holdings(s.here)
	}
	nodes, layouts := map[string]int{}, map[int]bool{}
	for id, peer := range s.last {
		nodes[id], layouts[peer.Version] = peer.Version, true
	}
	if len(layouts) > 1 {
		p.nodes, p.states = nodes, map[stateapi.Name]int{}
		for name, k := range s.records {
			p.states[name] = layoutOf(k.Config, nodes)
		}
	}
	return p
}

// layoutOf returns the layout of the supervisors from which a state can be fetched, or 0 if there are none or they differ.
func layoutOf(c replica.Config, nodes map[string]int) (layout int) {
	if own := nodes[string(c.Owner)]; own != 0 && c.Opened {
		return own
	}
	sources := c.Sources
	if c.Opened {
		sources = c.Copies
	}
	for _, peers := range sources {
		for _, peer := range peers {
			if l := nodes[string(peer)]; layout == 0 {
				layout = l
			} else if l != 0 && l != layout {
				return 0
			}
		}
	}
	return layout
}

func (rc *Controller) currentSnapshot() *snapshot {
	if p := rc.snapshot.Load(); p != nil {
		return p
	}
	return &snapshot{}
}

// HasState reports whether a topology has keyed state. known is false until the records have been read for the first time.
func (rc *Controller) HasState(t *model.Topology) (has, known bool) {
	p := rc.snapshot.Load()
	if p == nil {
		rc.Wake()
		return false, false
	}
	return p.topologies[t.Base.Name], true
}

// publish replaces the snapshot, and requests a scheduling pass if layouts have changed or a primary has returned.
func (rc *Controller) publish(p *snapshot) {
	old := rc.currentSnapshot()
	rc.snapshot.Store(p)
	rc.checkMarks()
	if !maps.Equal(old.nodes, p.nodes) || !maps.Equal(old.states, p.states) || !maps.Equal(old.returns, p.returns) {
		rc.Scheduling.Schedule()
	}
}

// AddSchedulerInput adds what is known about keyed states to the scheduler's input. topologies must be in the same order as
// in.Topologies.
func (rc *Controller) AddSchedulerInput(ctx context.Context, in *scheduler.Input, topologies []*model.Topology, lost map[string]bool) {
	places := rc.currentSnapshot()
	for i := range in.Supervisors {
		in.Supervisors[i].Layout = places.nodes[in.Supervisors[i].ID]
	}
	stateful := map[string]int{}
	for i, t := range topologies {
		if !t.Readable() {
			continue
		}
		w := &in.Topologies[i]
		// This is set even if no state is known, because a new leader schedules before it has read the records.
		w.Spread.Above = uint64(t.Code.Conf.Int(config.GustStateSpreadMb, defaultSpreadMB)) << 20
		w.Stateful = places.topologies[t.Base.Name]
		if w.Stateful {
			w.Spread.Most = int(rc.cfg.Conf.Int(config.NimbusSlotsPerTopology, 0))
			stateful[t.Base.Name], w.States = i, map[scheduler.Executor]scheduler.State{}
		}
	}
	add := func(name stateapi.Name, layout int, lostOn string, bytes uint64) {
		i, ok := stateful[name.Topology]
		if !ok || topologies[i].Code.Submitter() != name.Owner {
			return
		}
		id, ok := topologies[i].ExecutorOfState(name)
		if ok && (lostOn == "" || string(topologies[i].NodeOfState(&stateapi.Definition{Name: name})) == lostOn) {
			all, e := in.Topologies[i].States, model.SchedulerExecutor(id)
			all[e] = scheduler.State{Lost: all[e].Lost + bytes, Layout: max(all[e].Layout, layout)}
		}
	}
	for name, layout := range places.states {
		add(name, layout, "", 0)
	}
	if len(stateful) > 0 {
		for node := range lost {
			for name, bytes := range rc.SizesOn(ctx, node) {
				add(name, 0, node, bytes)
			}
		}
	}
	rc.addRoom(ctx, in, topologies)
	rc.addHolders(ctx, in, topologies, places)
}

// SizesOn returns the size of each state on a supervisor, from its last inventory. It assumes that a component's tasks are equally
// large.
func (rc *Controller) SizesOn(ctx context.Context, node string) map[stateapi.Name]uint64 {
	report, err := rc.States.Inventory(ctx, node)
	if err != nil {
		rc.Log.Warn("cannot read the sizes of a supervisor's keyed states; its tasks are placed without regard to them", zap.String("node", node), zap.Error(err))
		return nil
	}
	sizes := map[stateapi.Name]uint64{}
	for _, c := range report.Components {
		for _, task := range c.Here {
			sizes[c.Name(task)] = c.Bytes / uint64(len(c.Here))
		}
	}
	return sizes
}

// CompatibleTargets removes from open the supervisors that cannot take over the keyed states of an executor because their layout
// differs or they lack the room, and returns open.
func (rc *Controller) CompatibleTargets(t *model.Topology, id storm.ExecutorID, open map[string][]int64) map[string][]int64 {
	p := rc.currentSnapshot()
	if own := p.nodes[model.SlotsByExecutor(t.Assignment)[id].Node]; own != 0 && p.topologies[t.Name()] {
		maps.DeleteFunc(open, func(node string, _ []int64) bool { return p.nodes[node] != own })
	}
	if p.topologies[t.Name()] {
		rc.dropFullTargets(t, id, open)
	}
	return open
}

// DegradedStates returns, by component, the keyed states of a topology that are unavailable, in conflict, short of replicas or have gaps.
func (rc *Controller) DegradedStates(t *model.Topology) []problems.State {
	name := stateapi.Name{Topology: t.Name(), Owner: t.StateOwner()}
	states := rc.withProgress(name, rc.currentSnapshot().degraded[name])
	states = slices.Concat(states, rc.loadingFromDisk(name))
	return excuseUnused(t.Code.Conf, t.Code.System, states)
}

// IsLoading reports whether a task of a topology runs while its keyed state is still arriving, and is slower for that reason.
func (rc *Controller) IsLoading(t *model.Topology) bool {
	name := stateapi.Name{Topology: t.Name(), Owner: t.StateOwner()}
	fromReplicas := slices.ContainsFunc(rc.currentSnapshot().degraded[name], func(s problems.State) bool { return s.InUse > 0 })
	return fromReplicas || len(rc.loadingFromDisk(name)) > 0
}

// StatefulComponents returns a function that reports whether a component has keyed state in this site. It returns nil until the
// replica-set records have been read for the first time.
func (rc *Controller) StatefulComponents() func(t *model.Topology, component string) bool {
	p := rc.snapshot.Load()
	if p == nil {
		return nil
	}
	return func(t *model.Topology, component string) bool {
		owner := t.Code.Submitter()
		return p.components[stateapi.Name{Topology: t.Name(), Owner: owner, Component: component}]
	}
}

// degraded counts the keyed states that wait for a supervisor, are being recovered or lack replicas. The result is indexed by
// topology name and owner.
func (s *recordSet) degraded() map[stateapi.Name][]problems.State {
	byComponent := map[stateapi.Name]problems.State{}
	for name, k := range s.records {
		if k.Config.Epoch == 0 || k.Config.Owner == "" && len(k.Missing) == 0 {
			continue
		}
		least := 0
		if len(k.Config.Copies) > 0 {
			least = len(slices.MinFunc(k.Config.Copies, func(a, b []replica.Peer) int { return len(a) - len(b) }))
		}
		key := withoutTask(name)
		c := byComponent[key]
		switch {
		case len(k.Missing) > 0:
			c.Waiting++
			for _, peer := range k.Missing {
				c.Missing = append(c.Missing, string(peer))
			}
			c = withStaleData(c, k.SetRecord())
		case k.AwaitsRoom(s.live):
			c.FullDisks = append(c.FullDisks, string(k.Config.Owner))
		case k.Fetch != "", !k.Config.Opened && (len(k.Config.Sources) > 0 || k.Config.Former != ""):
			c.Recovering++
			if k.Config.ServesWhileLoading() {
				c.InUse++
			}
		case k.Config.Opened && least == 0:
			c.Bare++
		case k.Config.Opened && least < k.Copies:
			c.Short++
		default:
			continue
		}
		c.Component, c.Wanted = name.Component, max(c.Wanted, k.Copies)
		byComponent[key] = c
	}
	out := map[stateapi.Name][]problems.State{}
	for key, c := range byComponent {
		slices.Sort(c.Missing)
		c.Missing = slices.Compact(c.Missing)
		slices.Sort(c.StaleHolders)
		c.StaleHolders = slices.Compact(c.StaleHolders)
		slices.Sort(c.StaleAges)
		slices.Sort(c.FullDisks)
		c.FullDisks = slices.Compact(c.FullDisks)
		key.Component = ""
		out[key] = append(out[key], c)
	}
	return out
}

// withStaleData adds to a component's counts the data from which an operator can continue one of its waiting states.
func withStaleData(c problems.State, w replica.SetRecord) problems.State {
	candidates := w.StaleCandidates()
	if len(candidates) == 0 {
		return c
	}
	c.Stale++
	for _, peer := range candidates[0].Holders {
		c.StaleHolders = append(c.StaleHolders, string(peer))
	}
	var ages []string
	for _, candidate := range candidates {
		ages = append(ages, candidate.String())
	}
	c.StaleAges = append(c.StaleAges, fmt.Sprintf("task %d would take %s", w.Def.Task, strings.Join(ages, ", not ")))
	return c
}

// holdingsWithin limits the wait of Holdings.
const holdingsWithin = 10 * time.Second

// Holdings counts the keyed states of each supervisor, as the records have them after the next reconciliation.
func (rc *Controller) Holdings(ctx context.Context) (*model.Holdings, error) {
	ctx, cancel := context.WithTimeout(ctx, holdingsWithin)
	defer cancel()
	answer := make(chan *model.Holdings, 1)
	for ask := rc.holdingsWanted; ; ask = nil {
		select {
		case ask <- answer:
			rc.Wake()
		case all := <-answer:
			return all, nil
		case <-ctx.Done():
			return nil, extension.WithCode(extension.Unavailable, errors.New("the records of keyed state are not readable now; try again"))
		}
	}
}
