// SPDX-License-Identifier: Apache-2.0

// This file defines the statistics that a site gives the other members of a topology, and validates the statistics that it receives.

package multisite

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// These limits make Stats fit into one znode.
const (
	// maxBeats limits the bytes of all heartbeats in one site's Stats. It is enough for about 4,000 busy executors.
	maxBeats = 600 << 10
	// maxWorkers limits the workers in one site's Stats, and maxName the bytes in a worker's host name or supervisor id.
	maxWorkers = 1000
	maxName    = 100
	// The newest maxErrors of each component are kept. Each error has at most maxError characters, and all errors together have at most
	// maxErrorBytes.
	maxErrors     = 3
	maxError      = 2000
	maxErrorBytes = 128 << 10
	// maxAmount caps the memory in MB and the CPU in percent of a core that another site reports for a worker. It exceeds any real amount.
	maxAmount = 1e9
)

// Stats holds the workers of a topology in one site, with their heartbeats and errors, so that the other members can show the whole
// topology.
type Stats struct {
	// Version changes whenever a site's statistics change, so that unchanged statistics need not be sent again.
	Version string       `json:"version"`
	Workers []SiteWorker `json:"workers,omitempty"`
	// Errors are by component, the newest first.
	Errors map[string][]*storm.ErrorInfo `json:"errors,omitempty"`
	// Partial means that workers or heartbeats were left out, so that the statistics fit into one znode.
	Partial bool `json:"partial,omitempty"`
	// Taken is when the storing site received the statistics, by its own clock, in milliseconds since 1970.
	Taken int64 `json:"taken,omitempty"`
	// Placement is the version of the placement against which the storing site checked the reported tasks (Plan.Believe).
	Placement string `json:"placement,omitempty"`
}

// Heard says how current this site's Stats of another site are.
type Heard struct {
	// Time is when that site last gave or confirmed its statistics, by this site's clock, in milliseconds since 1970; 0 is never.
	Time    int64 `json:"time"`
	Partial bool  `json:"partial,omitempty"`
}

// SiteWorker is a worker as other sites know it.
type SiteWorker struct {
	Supervisor string `json:"supervisor"`
	Host       string `json:"host"`
	Port       uint16 `json:"port"`
	// Executors has the first and the last task of each executor.
	Executors [][2]int32 `json:"executors"`
	// OnHeap and OffHeap are in MB, CPU in percent of a core.
	OnHeap  float64 `json:"on_heap"`
	OffHeap float64 `json:"off_heap"`
	CPU     float64 `json:"cpu"`
	// Beat is the heartbeat as it is stored in the cluster state. Written identifies the heartbeat within its site, and is higher for a
	// later heartbeat. It is 0 if the worker has no heartbeat.
	Beat    []byte `json:"beat,omitempty"`
	Written int64  `json:"written,omitempty"`
}

// StatsQuestion asks a site for its Stats, and says which version and which heartbeats the caller already has.
type StatsQuestion struct {
	ID      string `json:"id"`
	Version string `json:"version,omitempty"`
	Written int64  `json:"written,omitempty"`
}

// Question returns the request for a topology's statistics that a site sends when it already has s, so that the answer can leave out what
// is unchanged.
func (s Stats) Question(id string) StatsQuestion {
	q := StatsQuestion{ID: id, Version: s.Version}
	for _, w := range s.Workers {
		q.Written = max(q.Written, w.Written)
	}
	return q
}

// Answer returns s without what the caller already has. The result has only the version if nothing has changed, and repeats no heartbeat.
func (s Stats) Answer(q StatsQuestion) Stats {
	if q.Version == s.Version {
		return Stats{Version: s.Version}
	}
	s.Workers = slices.Clone(s.Workers)
	for i := range s.Workers {
		if s.Workers[i].Written <= q.Written {
			s.Workers[i].Beat = nil
		}
	}
	return s
}

// Complete fills in the heartbeats that another site has left out of its answer as unchanged, from the earlier statistics s. If s lacks one
// of them, ok is false and the caller must ask again from scratch.
func (s Stats) Complete(answer Stats) (whole Stats, ok bool) {
	beats := map[int64][]byte{}
	for _, w := range s.Workers {
		beats[w.Written] = w.Beat
	}
	answer.Workers = slices.Clone(answer.Workers)
	for i := range answer.Workers {
		if w := &answer.Workers[i]; len(w.Beat) == 0 && w.Written != 0 {
			w.Beat = beats[w.Written]
			if w.Beat == nil {
				return Stats{}, false
			}
		}
	}
	return answer, true
}

// Believe returns the plausible part of another site's Stats, within the size limits. Each task appears at most once, and only if the
// placement has it in that site. Errors must be of that site's components, and are dated no later than Taken. Names are made safe for
// links. Heartbeats are not inspected.
func (p Plan) Believe(site string, reported Stats) Stats {
	out := Stats{Version: fmt.Sprintf("%.64s", reported.Version), Partial: reported.Partial, Taken: reported.Taken, Placement: p.Placement.Version()}
	if !p.Placement.Runs(site) {
		return out
	}
	free, room := p.tasksOf(site), maxBeats
	out.Errors = plausibleErrors(free, reported)
	for _, w := range reported.Workers {
		w.Executors = slices.DeleteFunc(slices.Clone(w.Executors), func(e [2]int32) bool { return !takeTasks(free, e) })
		if len(w.Executors) == 0 {
			continue
		}
		if len(out.Workers) == maxWorkers {
			out.Partial = true
			break
		}
		if len(w.Beat) > room {
			w.Beat, w.Written, out.Partial = nil, 0, true
		}
		room -= len(w.Beat)
		w.Supervisor = sanitizeName(w.Supervisor)
		w.Host = sanitizeName(w.Host)
		w.OnHeap, w.OffHeap, w.CPU = min(max(w.OnHeap, 0), maxAmount), min(max(w.OffHeap, 0), maxAmount), min(max(w.CPU, 0), maxAmount)
		out.Workers = append(out.Workers, w)
	}
	return out
}

// tasksOf returns the component of each task that runs in a site, including the system tasks.
func (p Plan) tasksOf(site string) map[int32]string {
	tasks := map[int32]string{}
	for _, c := range p.Components {
		for task := c.First; task <= c.Last && !topology.AtGateway(c.ID); task++ {
			if !c.placeable() || p.Placement.Locate(c, task).Has(site) {
				tasks[task] = c.ID
			}
		}
	}
	return tasks
}

// takeTasks checks one executor e that another site has reported, and removes its tasks from free, the tasks that no executor has claimed
// yet. It reports whether all of e's tasks were in free and belong to one component. It removes the tasks that it has visited even if the
// check fails, which bounds the work for any list of executors.
func takeTasks(free map[int32]string, e [2]int32) bool {
	component := free[e[0]]
	for task := e[0]; task <= e[1] && component != "" && free[task] == component; task++ {
		delete(free, task)
		if task == e[1] {
			return true
		}
	}
	return false
}

func plausibleErrors(tasks map[int32]string, reported Stats) map[string][]*storm.ErrorInfo {
	out, room := map[string][]*storm.ErrorInfo{}, maxErrorBytes
	components := slices.Compact(slices.Sorted(maps.Values(tasks)))
	for rank := range maxErrors { // take the newest error of every component first, in case the size limit is reached
		for _, id := range components {
			if len(reported.Errors[id]) <= rank || reported.Errors[id][rank] == nil {
				continue
			}
			e := reported.Errors[id][rank]
			kept := &storm.ErrorInfo{
				Error: fmt.Sprintf("%.*s", maxError, e.Error), ErrorTimeSecs: int32(min(int64(max(e.ErrorTimeSecs, 0)), reported.Taken/1000)),
				Host: new(sanitizeName(e.GetHost())), Port: new(min(max(e.GetPort(), 0), 1<<16-1)),
			}
			room -= len(kept.Error) + maxName
			if room >= 0 {
				out[id] = append(out[id], kept)
			}
		}
	}
	return out
}

// sanitizeName replaces each character that cannot occur in a host name or address, and truncates the name.
func sanitizeName(name string) string {
	return cmp.Or(strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune(".-_:", r) {
			return r
		}
		return '_'
	}, name[:min(len(name), maxName)]), "_")
}
