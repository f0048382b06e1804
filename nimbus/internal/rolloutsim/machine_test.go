// SPDX-License-Identifier: Apache-2.0

// This file models what a supervisor does with the records, and the tasks that commit. Package replicasim tests the protocol between
// supervisors, so here a transfer is one step and a commit reaches all copies at once.

package rolloutsim

import (
	"maps"
	"slices"
	"time"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	shards = 2
	// whole stands for a primary's data in the place of a shard.
	whole = -1
)

// piece names data on a disk. load is "" unless it is staged.
type piece struct {
	state stateapi.Name
	shard int
	load  string
}

// content is what a piece holds. Its history is named by its first epoch.
type content struct {
	def    stateapi.Definition
	begun  uint64
	commit int64
}

type machine struct {
	id   string
	data map[piece]content
	// transfers has the ids of the cuts that its process knows.
	transfers map[string]bool
	survey    uint64
	// down is when it has stopped, and returns when it starts again. Both may be zero.
	down, returns time.Time
	// returned is when it has last come back.
	returned time.Time
	// failed is set from a failure until the recoveries from it have ended. The rule does not protect its copies as a former primary.
	failed bool
	silent bool
}

func newMachine(id string) *machine {
	return &machine{id: id, data: map[piece]content{}, transfers: map[string]bool{}}
}

func (m *machine) up() bool { return m.down.IsZero() }

func (m *machine) silence() time.Duration {
	if m.up() {
		return 0
	}
	return time.Since(m.down) + time.Nanosecond
}

// has returns a piece of the history that a record names, even if it is still staged.
func (m *machine) has(r replica.SetRecord, shard int) (content, bool) {
	if c, ok := m.data[piece{r.Def.Name, shard, ""}]; ok && c.begun == r.Config.Begun {
		return c, true
	}
	c, ok := m.data[piece{r.Def.Name, shard, r.Config.Load}]
	c.begun = r.Config.Begun
	return c, ok && r.Config.Load != ""
}

func (w *world) report(m *machine, r replica.SetRecord, report replica.Report) {
	report.Def = r.Def
	report.From = replica.Peer(m.id)
	report.Epoch = r.Config.Epoch
	w.store.reports[reportID{r.Def.Name, report.From}] = report
}

// stepMachine deletes at once whatever the records permit, and takes each other step with some delay.
func (w *world) stepMachine(m *machine) {
	m.survey = w.store.survey
	self := replica.Peer(m.id)
	m.failed = m.failed && slices.ContainsFunc(w.store.sorted, func(r statestore.Record) bool { return r.Config.Former == self })
	for p, data := range m.data {
		c := w.store.records[p.state].Config
		needed := c.Names(self, max(p.shard, 0))
		if p.shard == whole {
			needed = c.Owner == self || c.Heir.Is(self) || !c.Opened
		}
		if p.load == "" && (!needed || data.begun != c.Begun) || p.load != "" && p.load == c.Load && !needed {
			delete(m.data, p)
		}
	}
	for _, r := range w.store.sorted {
		switch c := r.Config; {
		case c.Owner != self && !c.Heir.Is(self), w.rng.IntN(2) == 0:
		case c.Heir.Is(self):
			w.follow(m, r.Word)
		case c.Opened:
			w.serve(m, r.Word)
		default:
			w.recover(m, r.Word)
		}
	}
}

// open gives staged data the name of its state.
func (m *machine) open(r replica.SetRecord, shard int) (content, bool) {
	c, ok := m.has(r, shard)
	if ok {
		delete(m.data, piece{r.Def.Name, shard, r.Config.Load})
		m.data[piece{r.Def.Name, shard, ""}] = c
	}
	return c, ok
}

func (w *world) serve(m *machine, r replica.SetRecord) {
	c := r.Config
	own, ok := m.open(r, whole)
	switch {
	case !ok && c.Epoch > c.Begun:
		w.report(m, r, replica.Report{Lost: true})
		return
	case !ok:
		if w.acked > 0 && !w.abandoned {
			w.fail("%v begins empty", r.Def.Name)
		}
		own = content{r.Def, c.Begun, w.acked}
		m.data[piece{r.Def.Name, whole, ""}] = own
	}
	if c.Doubted {
		w.report(m, r, replica.Report{HasState: true})
		return
	}
	ready := map[int][]replica.Peer{}
	for shard := range shards {
		for _, p := range slices.Concat(c.Copies[shard], c.Learners[shard]) {
			host := w.machines[string(p)]
			if !host.up() {
				continue
			}
			host.open(r, shard)
			if slices.Contains(c.Learners[shard], p) && w.rng.IntN(2) == 0 {
				host.data[piece{r.Def.Name, shard, ""}] = own
				ready[shard] = append(ready[shard], p)
			}
		}
	}
	if len(ready) > 0 {
		w.report(m, r, replica.Report{Ready: ready})
	}
}

func (w *world) recover(m *machine, r replica.SetRecord) {
	var found []content
	for shard, sources := range r.Config.Sources {
		for _, p := range sources {
			if c, ok := w.machines[string(p)].has(r, shard); ok && w.machines[string(p)].up() {
				found = append(found, c)
				break
			}
		}
	}
	if len(found) < shards {
		return
	}
	delete(m.data, piece{r.Def.Name, whole, r.Config.Load})
	m.data[piece{r.Def.Name, whole, ""}] = slices.MinFunc(found, func(a, b content) int { return int(a.commit - b.commit) })
	w.report(m, r, replica.Report{HasState: true})
	w.reach("a state is recovered", m)
}

func (w *world) follow(m *machine, r replica.SetRecord) {
	source := w.machines[string(r.Config.Owner)]
	c, ok := source.has(r, whole)
	if !ok || !source.up() {
		return
	}
	m.data[piece{r.Def.Name, whole, ""}] = c
	progress := r.Config.Heir
	progress.Stage = replica.Following
	if r.Config.Heir.Stage == replica.Yielding {
		progress.Stage = replica.Complete
	}
	if progress.Stage != r.Config.Heir.Stage {
		w.report(m, r, replica.Report{Heir: progress})
		w.reach("a state is mirrored", m)
	}
}

// work lets the tasks open their states, and commit if all of them can.
func (w *world) work() {
	t := w.model.ByName(name)
	if t == nil || t.Held || t.Code.Conf.Bool(brokenKey, false) {
		return
	}
	component := t.Code.Conf.String(componentKey, "")
	var records []replica.SetRecord
	for task := range t.TaskCount(component) {
		def := stateapi.Definition{
			Topology: name, Owner: owner, Component: component, Task: task, Tasks: t.TaskCount(component), Shards: shards, Encoder: "json",
		}
		if r := w.store.records[def.Name].Word; w.canCommit(w.machines[string(t.NodeOfState(&def))], def, r) {
			records = append(records, r)
		}
	}
	if len(records) < int(t.TaskCount(component)) || t.Base.Status != storm.TopologyStatus_ACTIVE {
		return
	}
	w.acked++
	for _, r := range records {
		for _, m := range w.machines {
			for shard := whole; shard < shards && m.up(); shard++ {
				named := shard == whole && string(r.Config.Owner) == m.id || shard != whole && r.Config.Names(replica.Peer(m.id), shard)
				if c, ok := m.has(r, shard); ok && named && c.commit == w.acked-1 {
					m.open(r, shard)
					c.commit++
					m.data[piece{r.Def.Name, shard, ""}] = c
				}
			}
		}
	}
}

// canCommit reports whether a task on a machine, which may be nil, has its state open, and all hosts that a commit waits for are up.
func (w *world) canCommit(m *machine, def stateapi.Definition, r replica.SetRecord) bool {
	if m == nil || !m.up() {
		return false
	}
	c := r.Config
	if !r.Exists() {
		w.report(m, replica.SetRecord{Def: def}, replica.Report{Wanted: true})
		return false
	}
	if r.Def != def {
		w.fail("a task of %d finds the state of %d", def.Tasks, r.Def.Tasks)
	}
	own, ok := m.data[piece{def.Name, whole, ""}]
	if !ok || own.begun != c.Begun || !c.Opened || string(c.Owner) != m.id || c.Heir.Stage == replica.Yielding {
		return false
	}
	if own.commit != w.acked {
		w.fail("%v has commit %d of %d", def.Name, own.commit, w.acked)
	}
	for shard := range shards {
		for _, p := range slices.Concat(c.Copies[shard], c.Joining[shard], c.Learners[shard]) {
			host := w.machines[string(p)]
			if _, inSync := host.has(r, shard); !host.up() && (inSync || slices.Contains(c.Copies[shard], p)) {
				return false
			}
		}
	}
	return true
}

// replicasOf counts the working machines whose disks have all commits of a shard, and which its record relies on.
func (w *world) replicasOf(r replica.SetRecord, shard int) (count int) {
	c := r.Config
	for m := range maps.Values(w.machines) {
		self := replica.Peer(m.id)
		own, primary := m.has(r, whole)
		hosted, host := m.has(r, shard)
		primary = primary && own.commit == w.acked && c.Owner == self && c.Opened
		host = host && hosted.commit == w.acked && (slices.Contains(c.Copies[shard], self) || !c.Opened && slices.Contains(c.Sources[shard], self))
		former := c.Former == self && !c.Opened && !m.failed && own.commit == w.acked
		if m.up() && (primary || host || former) {
			count++
		}
	}
	return count
}

// checkDisks fails if the least safe shard has lost a copy without a failure.
func (w *world) checkDisks() {
	fewest := 2
	for _, r := range w.store.sorted {
		for shard := range shards {
			fewest = min(fewest, w.replicasOf(r.Word, shard))
		}
	}
	if w.armed && fewest < w.safety && !w.abandoned {
		w.fail("a shard is on %d disks, after all were on %d", fewest, w.safety)
	}
	w.safety = fewest
	for _, m := range w.machines {
		// Nimbus may not have noticed its failure, or its return, so the failure may yet cost a copy.
		if !m.up() && m.silence() < detection || time.Since(m.returned) < time.Second {
			w.safety--
		}
	}
}
