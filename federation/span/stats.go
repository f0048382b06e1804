// SPDX-License-Identifier: Apache-2.0

// This file has the statistics that a site gives the other members of a topology, and what those believe of them.

package span

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// Bounds of Stats, which have to fit into one znode.
const (
	// mostBeats is bytes of all workers' heartbeats together: some 4,000 busy executors.
	mostBeats = 600 << 10
	// mostWorkers is in one site; mostName is the bytes of a worker's host or supervisor.
	mostWorkers = 1000
	mostName    = 100
	// mostErrors are the newest of each component. One has up to mostError characters, and all together up to mostErrorBytes.
	mostErrors     = 3
	mostError      = 2000
	mostErrorBytes = 128 << 10
	// mostAmount is more MB or percent of a core than any worker has.
	mostAmount = 1e9
)

// Stats is what runs of a topology in one site, and what it has counted.
type Stats struct {
	// Version differs between Stats of a site that differ.
	Version string       `json:"version"`
	Workers []SiteWorker `json:"workers,omitempty"`
	// Errors are by component, the newest first.
	Errors map[string][]*storm.ErrorInfo `json:"errors,omitempty"`
	// Partial says that workers or heartbeats were left out, for their size.
	Partial bool `json:"partial,omitempty"`
	// Taken is when the site that stores them got them, by its own clock, in milliseconds since 1970.
	Taken int64 `json:"taken,omitempty"`
	// Placement is the version of that by which they were believed.
	Placement string `json:"placement,omitempty"`
}

// Heard says how current the Stats are that this site has of another.
type Heard struct {
	// Time is when that site last gave or confirmed them, by this site's clock, in milliseconds since 1970; 0 is never.
	Time    int64 `json:"time"`
	Partial bool  `json:"partial,omitempty"`
}

// SiteWorker is a worker as other sites know it.
type SiteWorker struct {
	Supervisor string `json:"supervisor"`
	Host       string `json:"host"`
	Port       uint16 `json:"port"`
	// Executors are first and last tasks.
	Executors [][2]int32 `json:"executors"`
	// OnHeap and OffHeap are in MB, CPU in percent of a core.
	OnHeap  float64 `json:"on_heap"`
	OffHeap float64 `json:"off_heap"`
	CPU     float64 `json:"cpu"`
	// Beat is its heartbeat as the cluster state has it. Written tells it from all others of its site, and is higher for a later one; 0 is none.
	Beat    []byte `json:"beat,omitempty"`
	Written int64  `json:"written,omitempty"`
}

// StatsQuestion asks a site for its Stats, and says what the asking one has.
type StatsQuestion struct {
	ID      string `json:"id"`
	Version string `json:"version,omitempty"`
	Written int64  `json:"written,omitempty"`
}

// Question is what one asks who has s.
func (s Stats) Question(id string) StatsQuestion {
	q := StatsQuestion{ID: id, Version: s.Version}
	for _, w := range s.Workers {
		q.Written = max(q.Written, w.Written)
	}
	return q
}

// Answer is s without what the asking site has: only the version if nothing has changed, and no heartbeat twice.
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

// Complete puts the heartbeats of s into an Answer that left them out. If s lacks one, ok is false, and the question has to be asked anew
// without it.
func (s Stats) Complete(answer Stats) (whole Stats, ok bool) {
	beats := map[int64][]byte{}
	for _, w := range s.Workers {
		beats[w.Written] = w.Beat
	}
	answer.Workers = slices.Clone(answer.Workers)
	for i := range answer.Workers {
		if w := &answer.Workers[i]; len(w.Beat) == 0 && w.Written != 0 {
			if w.Beat = beats[w.Written]; w.Beat == nil {
				return Stats{}, false
			}
		}
	}
	return answer, true
}

// Believe returns what can be true of the Stats of a site, within bounds: each task at most once and only where the placement has it,
// errors only of its components and not from after Taken, names that are harmless in a link. It does not look into heartbeats.
func (p Plan) Believe(site string, told Stats) Stats {
	out := Stats{Version: fmt.Sprintf("%.64s", told.Version), Partial: told.Partial, Taken: told.Taken, Placement: p.Placement.Version()}
	if !p.Placement.Runs(site) {
		return out
	}
	free, room := p.tasksOf(site), mostBeats
	out.Errors = believeErrors(free, told)
	for _, w := range told.Workers {
		w.Executors = slices.DeleteFunc(slices.Clone(w.Executors), func(e [2]int32) bool { return !claim(free, e) })
		if len(w.Executors) == 0 {
			continue
		}
		if len(out.Workers) == mostWorkers {
			out.Partial = true
			break
		}
		if len(w.Beat) > room {
			w.Beat, w.Written, out.Partial = nil, 0, true
		}
		room -= len(w.Beat)
		w.Supervisor, w.Host = harmless(w.Supervisor), harmless(w.Host)
		w.OnHeap, w.OffHeap, w.CPU = min(max(w.OnHeap, 0), mostAmount), min(max(w.OffHeap, 0), mostAmount), min(max(w.CPU, 0), mostAmount)
		out.Workers = append(out.Workers, w)
	}
	return out
}

// tasksOf has the component of each task that runs in a site, the system's among them.
func (p Plan) tasksOf(site string) map[int32]string {
	tasks := map[int32]string{}
	for _, c := range p.Components {
		for task := c.First; task <= c.Last && c.ID != topology.BorderID; task++ {
			if !c.placeable() || p.Placement.SiteOf(c, task) == site {
				tasks[task] = c.ID
			}
		}
	}
	return tasks
}

// claim takes the tasks of an executor out of free, and says whether all were there and of one component. Those that it has looked at are
// gone either way, so that no list of executors takes long.
func claim(free map[int32]string, e [2]int32) bool {
	component := free[e[0]]
	for task := e[0]; task <= e[1] && component != "" && free[task] == component; task++ {
		if delete(free, task); task == e[1] {
			return true
		}
	}
	return false
}

func believeErrors(tasks map[int32]string, told Stats) map[string][]*storm.ErrorInfo {
	out, room := map[string][]*storm.ErrorInfo{}, mostErrorBytes
	components := slices.Compact(slices.Sorted(maps.Values(tasks)))
	for rank := range mostErrors { // where room is short, each component's newest comes first
		for _, id := range components {
			if len(told.Errors[id]) <= rank || told.Errors[id][rank] == nil {
				continue
			}
			e := told.Errors[id][rank]
			kept := &storm.ErrorInfo{
				Error: fmt.Sprintf("%.*s", mostError, e.Error), ErrorTimeSecs: int32(min(int64(max(e.ErrorTimeSecs, 0)), told.Taken/1000)), //nolint:gosec // it only falls
				Host: new(harmless(e.GetHost())), Port: new(min(max(e.GetPort(), 0), 1<<16-1)),
			}
			if room -= len(kept.Error) + mostName; room >= 0 {
				out[id] = append(out[id], kept)
			}
		}
	}
	return out
}

// harmless is a name with only what host names and addresses consist of.
func harmless(name string) string {
	return cmp.Or(strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune(".-_:", r) {
			return r
		}
		return '_'
	}, name[:min(len(name), mostName)]), "_")
}
