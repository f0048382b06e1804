// SPDX-License-Identifier: Apache-2.0

// Scheduling by a Java plug-in, which may be slow, fail or be wrong.
//
// The invariant is that the plug-in runs while no lock is held, and that nothing is stored unless it is valid for the present model:
//
//  1. Ask. A pass takes a snapshot of the model, and hands it to the goroutine of consult. Only one question is open at a time. A pass
//     that finds one open only notes that another pass must follow.
//  2. Wait. Meanwhile Nimbus answers all calls. A new or a removed topology does not invalidate the question, so a stream of submits
//     cannot starve a slow scheduler. Another assignment, a rebalance or a new leadership does, and the answer is then dropped.
//  3. Apply (hosted_apply.go). The answer is checked (vet.go). Slots that change their topology are vacated, and then the new
//     assignments are written. A crash in between leaves executors without a slot, but never two topologies on one.
//
// The plug-in places either all topologies, or only those with a strategy that gust lacks. In the second case gust's own scheduler runs
// first, and the plug-in is asked only if one of those topologies needs work.

package scheduling

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/thrift/storm"
)

// Plugin is what this package needs from package plugins to use a Java scheduler.
type Plugin interface {
	Propose(ctx context.Context, round *model.Round) (map[string]model.Proposal, error)
	ReportIdle()
	ReportRefused(refused []problems.PluginFault)
}

// RackMapping is what this package needs from package plugins to use a Java rack mapping.
type RackMapping interface {
	Racks(hosts []string) (racks map[string]string, ready bool)
}

// hosted is the state of the exchange with the plug-in. It is accessed only within model.Model.Change or ChangeAll.
type hosted struct {
	// questions passes the open question to consult.
	questions chan *question
	// open is true from step 1 until step 3. again is true if a pass was wanted in that time.
	open, again bool
	// fromScratch holds the topologies whose rebalance the plug-in has yet to carry out. An entry counts only for the same code, so it does
	// not survive a new leadership, which repeats the rebalance.
	fromScratch map[string]*model.Code
	// rebalances counts the entries that were ever added to fromScratch.
	rebalances int
}

// question is one round of the plug-in, with the state from which it was built.
type question struct {
	model.Round
	verdict model.Verdict
	// seen holds all topologies of the model, including those that the plug-in is not shown.
	seen       map[string]*model.Topology
	rebalances int
	// migration is the one whose target was reserved, or nil.
	migration *model.Migration
	// heldBack is true if a slot was withheld because a worker has died on it.
	heldBack bool
}

// byPlugin reports whether the plug-in places a topology.
func (sl *Loop) byPlugin(t *model.Topology) bool {
	if sl.Plugin == nil || !t.Readable() {
		return false
	}
	return config.JavaScheduler(sl.cfg.Conf) ||
		scheduler.NeedsJava(nil, t.Code.Conf) != nil && config.AllowsStrategy(sl.cfg.Conf, config.Strategy(t.Code.Conf))
}

// awaitsRebalance reports whether the plug-in has yet to place a topology from scratch.
func (sl *Loop) awaitsRebalance(t *model.Topology) bool { return sl.hosted.fromScratch[t.ID] == t.Code }

// passWithPlugin is pass for a Nimbus with a Java scheduler.
func (sl *Loop) passWithPlugin(ctx context.Context, fromScratch string) error {
	h := &sl.hosted
	maps.DeleteFunc(h.fromScratch, func(id string, _ *model.Code) bool { return !sl.Model.Has(id) })
	if t := sl.Model.ByID(fromScratch); t != nil && sl.byPlugin(t) {
		h.fromScratch[t.ID], fromScratch = t.Code, ""
		h.rebalances++
	}
	all := config.JavaScheduler(sl.cfg.Conf)
	if !all {
		if err := sl.ownPass(ctx, fromScratch); err != nil {
			return err
		}
	}
	now, topologies := sl.Now(), sl.Model.All()
	found := sl.Detector.Verdict(now)
	j := found.WithoutEarly() // The plug-in cannot be asked again if it breaks a proviso.
	if !all && !slices.ContainsFunc(topologies, func(t *model.Topology) bool { return sl.byPlugin(t) && sl.needsWork(t, j) }) {
		sl.Plugin.ReportIdle()
		return nil
	}
	in := sl.input(topologies, j, "", now)
	if len(j.Dead) == 0 { // Their recovery matters more, and the plug-in cannot be asked twice.
		sl.reserveTarget(&in, topologies)
	}
	if all {
		sl.reportLost(sl.verdict, found)
		sl.verdict = found
		in.Blacklist = sl.faults()
		out, err := scheduler.Schedule(in) // Only its blacklist is used, from which it releases supervisors if slots are short.
		if err != nil {
			return err
		}
		sl.blacklist = out.Blacklist
		sl.Model.SetBlacklisted(out.Blacklist.Blacklisted())
		for _, t := range topologies {
			if !t.Readable() {
				sl.setNotScheduled(t, t.Broken.Error())
			}
		}
	}
	if h.open {
		h.again = true
		return nil
	}
	h.open = true
	h.questions <- sl.questionFor(topologies, &in, j)
	return nil
}

func (sl *Loop) needsWork(t *model.Topology, j model.Verdict) bool {
	return sl.awaitsRebalance(t) ||
		slices.ContainsFunc(t.Executors, func(id storm.ExecutorID) bool { return t.LocalSlots()[id] == nil || j.IsDead(t.ID, id) })
}

// questionFor builds what Storm's Nimbus would give its scheduler: the assignments of live executors, and the supervisors without the
// ports of dead ones. A topology that the plug-in cannot or need not see is left out, together with its ports.
func (sl *Loop) questionFor(topologies []*model.Topology, in *scheduler.Input, j model.Verdict) *question {
	q := &question{verdict: j, seen: make(map[string]*model.Topology, len(topologies)), rebalances: sl.hosted.rebalances, migration: sl.Migration.Current()}
	hidden := map[scheduler.Slot]bool{}
	for i, t := range topologies {
		q.seen[t.ID] = t
		shown := model.RoundTopology{Topology: t}
		fromScratch := in.Topologies[i].Rebalance || sl.awaitsRebalance(t)
		for _, c := range in.Topologies[i].Current {
			switch _, exists := t.Components[executorID(c.Executor)]; {
			case !t.Readable():
				hidden[c.Slot] = true
			case fromScratch || !exists:
			case c.Alive:
				shown.Running = append(shown.Running, c.Placement)
			default:
				hidden[c.Slot], q.heldBack = true, true
			}
		}
		if len(shown.Running) > 0 || sl.byPlugin(t) {
			q.Topologies = append(q.Topologies, shown)
		} else {
			for _, c := range in.Topologies[i].Current {
				hidden[c.Slot] = true
			}
		}
	}
	infos := sl.Model.Supervisors()
	for i := range in.Supervisors {
		s := &in.Supervisors[i]
		if info := infos[s.ID]; info != nil {
			q.Supervisors = append(q.Supervisors, model.RoundSupervisor{
				ID: s.ID, Host: s.Host, Meta: usersMeta(info), Resources: info.ResourcesMap, Blacklisted: sl.Model.IsBlacklisted(s.ID),
				Ports: slices.DeleteFunc(s.Ports, func(port int32) bool { return hidden[scheduler.Slot{Node: s.ID, Port: port}] }),
			})
		}
	}
	return q
}

// usersMeta returns a supervisor's scheduler metadata without gust's own entries. As in Storm, it is nil if none was configured.
func usersMeta(info *storm.SupervisorInfo) map[string]string {
	meta := maps.Clone(info.SchedulerMeta)
	maps.DeleteFunc(meta, func(key, _ string) bool { return strings.HasPrefix(key, "gust.") })
	if len(meta) == 0 {
		return nil
	}
	return meta
}

// errAwaitsPlugin marks a topology between its rebalance and the plug-in's answer.
var errAwaitsPlugin = errors.New("the rebalance is waiting for the scheduler plug-in")

// withFrozen replaces each topology that awaits the plug-in's rebalance by a copy that gust's own scheduler leaves on its slots.
func (sl *Loop) withFrozen(topologies []*model.Topology) []*model.Topology {
	if len(sl.hosted.fromScratch) == 0 {
		return topologies
	}
	topologies = slices.Clone(topologies)
	for i, t := range topologies {
		if sl.awaitsRebalance(t) {
			frozen := *t
			frozen.SetBroken(errAwaitsPlugin)
			frozen.Outdated, topologies[i] = false, &frozen
		}
	}
	return topologies
}

// ownStatuses returns the outcomes of gust's own scheduler as they should be reported. That scheduler cannot place the plug-in's
// topologies, so they keep their status while they have executors without a slot.
func (sl *Loop) ownStatuses(topologies []*model.Topology, outcomes []scheduler.Outcome) []scheduler.Outcome {
	if sl.Plugin == nil {
		return outcomes
	}
	outcomes = slices.Clone(outcomes)
	for i, t := range topologies {
		if len(outcomes[i].Unplaced) > 0 && sl.byPlugin(t) || errors.Is(t.Broken, errAwaitsPlugin) {
			outcomes[i].Status, outcomes[i].Unplaced = t.SchedulerStatus, t.Unplaced
			outcomes[i].Lack = t.Lack
		}
	}
	return outcomes
}

// addRacks gives the supervisors that name no rack the one that a Java rack mapping has chosen. It reports false while a rack is
// still being resolved.
func (sl *Loop) addRacks(in *scheduler.Input) (ready bool) {
	if sl.Racks == nil || !sl.needsRacks(sl.Model.All()) {
		return true
	}
	hosts := make([]string, len(in.Supervisors))
	for i := range in.Supervisors {
		hosts[i] = in.Supervisors[i].Host
	}
	racks, ready := sl.Racks.Racks(hosts)
	for i := range in.Supervisors {
		if s := &in.Supervisors[i]; s.Rack == "" {
			s.Rack = racks[s.Host]
		}
	}
	return ready
}
