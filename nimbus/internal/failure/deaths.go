// SPDX-License-Identifier: Apache-2.0

// Supervisors' reports of workers that died or cannot start.

package failure

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/internal/telemetry/rootcause"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

// deathsTTL is how long a report is valid. A supervisor repeats it every second while it applies.
const deathsTTL = 10 * time.Second

// ReportDeaths records a supervisor's report on a slot. It ignores slots that the topology does not have, so that a client cannot
// fill memory with them.
func (fd *Detector) ReportDeaths(report monitor.Deaths) {
	t, slot := fd.Model.ByID(report.Topology), model.Slot{Node: report.Supervisor, Port: report.Port}
	if !fd.Leader.Ready() || t == nil || !t.HasSlot(slot) {
		return
	}
	if report.Preparing {
		fd.renewGrace(t, slot)
	}
	d := model.WorkerDeaths{
		Received:  fd.Now(),
		Why:       rootcause.Abridged(report.Why, monitor.LongestWhy),
		Cause:     report.Cause,
		Obstacle:  rootcause.Abridged(report.Obstacle, monitor.LongestObstacle),
		Preparing: report.Preparing,
	}
	for _, ago := range report.Ago {
		if ago >= 0 && ago < monitor.DeathsKept {
			d.Times = append(d.Times, d.Received.Add(-ago))
		}
	}
	slices.SortFunc(d.Times, time.Time.Compare)
	fd.noteTakenPort(slot, d)
	if earlier := fd.setDeaths(t.ID, slot, d); ranOutOfMemory(d) && d.Why != earlier.Why && d.Received.Sub(d.Times[len(d.Times)-1]) < newsFor {
		host := t.Assignment.NodeHost[slot.Node]
		fd.Events.Add(cluster.Event{
			Kind: cluster.OutOfMemory, Topology: t.ID, Host: host, Why: fmt.Sprintf("the worker on %s:%d was restarted: %s", host, slot.Port, d.Why),
		})
	}
}

// newsFor is the age up to which a death becomes an event. An older one is most likely known from an earlier leader.
const newsFor = time.Minute

func ranOutOfMemory(d model.WorkerDeaths) bool {
	return len(d.Times) > 0 && d.Cause == errcode.OutOfMemory
}

// deathError returns the error that stands for a worker that cannot start, keeps restarting or has run out of memory, and nil for any other.
func deathError(d model.WorkerDeaths, host string, port int64) *storm.ErrorInfo {
	at, text := d.Received, "cannot start: "+d.Obstacle
	switch {
	case d.Obstacle != "":
	case len(d.Times) >= monitor.CrashLoop:
		at, text = d.Times[len(d.Times)-1], "keeps restarting: "+d.Why
	case ranOutOfMemory(d):
		at, text = d.Times[len(d.Times)-1], "was restarted: "+d.Why
	default:
		return nil
	}
	return &storm.ErrorInfo{
		Error: errcode.WorkerLine + fmt.Sprintf("%s:%d %s", host, port, text), ErrorTimeSecs: int32(at.Unix()), Host: &host, Port: new(int32(port)),
	}
}

// AddWorkerErrors adds the failures of workers to the errors of their components. A worker that dies before it starts its components
// reports no error itself, so "storm get-errors" would otherwise show nothing.
func (fd *Detector) AddWorkerErrors(t *model.Topology, faults map[string][]*storm.ErrorInfo, choice storm.NumErrorsChoice) {
	if choice == storm.NumErrorsChoice_NONE || !fd.hasDeaths(t.ID) {
		return
	}
	bySlot := map[model.Slot][]string{}
	for id, info := range t.LocalSlots() {
		if component := t.Components[id]; !slices.Contains(bySlot[model.SlotOf(info)], component) {
			bySlot[model.SlotOf(info)] = append(bySlot[model.SlotOf(info)], component)
		}
	}
	now, own := fd.Now(), maps.Clone(faults)
	recent := func(component string) bool {
		return len(own[component]) > 0 && now.Sub(time.Unix(int64(own[component][0].ErrorTimeSecs), 0)) < monitor.DeathsKept
	}
	for slot, components := range bySlot {
		fault := deathError(fd.DeathsOf(t.ID, slot, now), t.Assignment.NodeHost[slot.Node], slot.Port)
		if fault == nil {
			continue
		}
		// Blame the components that have reported an error themselves, or otherwise all of the user's components.
		components = preferring(preferring(components, func(c string) bool { return !stats.IsSystem(c) }), recent)
		for _, component := range components {
			switch list, asked := faults[component]; {
			case !asked:
			case choice != storm.NumErrorsChoice_ONE:
				faults[component] = append([]*storm.ErrorInfo{fault}, list...)
			case recent(component):
				both := *fault
				both.Error += "\n" + own[component][0].Error
				faults[component] = []*storm.ErrorInfo{&both}
			default:
				faults[component] = []*storm.ErrorInfo{fault}
			}
		}
	}
}

// preferring returns the wanted members of a list, or the whole list if none is wanted.
func preferring(list []string, wanted func(string) bool) []string {
	if !slices.ContainsFunc(list, wanted) {
		return list
	}
	return slices.DeleteFunc(list, func(member string) bool { return !wanted(member) })
}

func (l *heartbeats) hasDeaths(topology string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.deaths[topology]) > 0
}

// setDeaths stores a report, and returns the one that it replaces.
func (l *heartbeats) setDeaths(topology string, slot model.Slot, d model.WorkerDeaths) (earlier model.WorkerDeaths) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.deaths[topology] == nil {
		l.deaths[topology] = map[model.Slot]model.WorkerDeaths{}
	}
	earlier, l.deaths[topology][slot] = l.deaths[topology][slot], d
	return earlier
}

// DeathsOf returns the latest report on a slot, or the zero value if there is none or it has expired.
func (l *heartbeats) DeathsOf(topology string, slot model.Slot, now time.Time) model.WorkerDeaths {
	l.mu.Lock()
	defer l.mu.Unlock()
	if d := l.deaths[topology][slot]; now.Sub(d.Received) < deathsTTL {
		return d
	}
	return model.WorkerDeaths{}
}
