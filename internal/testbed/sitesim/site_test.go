// SPDX-License-Identifier: Apache-2.0

// This file simulates one site. It consults span, balance and the scheduler as a gateway and Nimbus do, and applies their
// decisions.

package sitesim

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/balance"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/topology"
)

const (
	// threshold is gust.balance.cores, and usualCores is the normal load of a bolt's task.
	threshold  = 20
	usualCores = 0.25
	// Each topology has these user tasks, one per executor, and this many workers in each site.
	firstTask, lastTask = 3, 20
	workers             = 8
)

type site struct {
	world         *world
	name, standby string
	// side is 0, or the partition that it is in.
	side  int
	lines []*line

	peers  map[string]multisite.Seen
	sees   []string // never changed in place
	watch  multisite.Watch
	load   balance.Site
	damper balance.Damper

	records     []multisite.Record
	supervisors []scheduler.Supervisor
	assigned    map[string][]scheduler.Placement // by topology id
	// changes counts the changes that its Nimbus has seen, and scheduled is that count at the last scheduler pass.
	changes, scheduled int
}

func newSite(w *world, name string, supervisors int) *site {
	s := &site{world: w, name: name, peers: map[string]multisite.Seen{}, assigned: map[string][]scheduler.Placement{}}
	s.load = balance.Site{Name: name, Peers: s.peers, Cores: threshold, Contracts: map[string]balance.Contract{}}
	for i := range supervisors {
		id := fmt.Sprintf("%s-%d", name, i)
		s.supervisors = append(s.supervisors, scheduler.Supervisor{ID: id, Host: id, Ports: []int32{6700, 6701}})
	}
	return s
}

// submit starts a word count that counts in another site. Its id is its home's name.
func (s *site) submit(counting string) {
	plan := multisite.Plan{Components: []multisite.Component{
		{ID: topology.BorderID, First: 1, Last: 1},
		{ID: "__acker", First: 2, Last: 2},
		{ID: "count", First: firstTask, Last: 10},
		{ID: "split", First: 11, Last: 18},
		{ID: "spout", First: 19, Last: lastTask},
	}}
	first, err := plan.FirstPlacement(config.Conf{config.GustTopologySites: map[string]any{"count": counting}},
		config.Conf{config.GustSiteName: s.name, config.GustSiteStandby: s.standby})
	if err != nil {
		s.world.fault("submit in site %s: %v", s.name, err)
	}
	s.records = append(s.records, multisite.Record{ID: s.name, Home: s.name, Plan: plan, Order: multisite.Order{Active: true}})
	s.place(s.find(s.name), first)
}

// find returns a topology's record, or nil. The pointer is valid until a record is added or removed.
func (s *site) find(id string) *multisite.Record {
	for i := range s.records {
		if s.records[i].ID == id {
			return &s.records[i]
		}
	}
	return nil
}

func (s *site) forget(id string) {
	s.records = slices.DeleteFunc(s.records, func(own multisite.Record) bool { return own.ID == id })
}

// tell brings the last answer to a peer up to date.
func (s *site) tell(peer string, a *answer) {
	if a.changes != s.changes {
		a.View, a.changes = multisite.ViewFor(s.name, peer, s.records), s.changes
	}
	a.sees, a.Terms = s.sees, multisite.Terms{Run: true, Standby: s.standby, Spare: s.load.Spare(peer), Price: s.load.Contracts[peer].Price}
}

func (s *site) reconcile(peer *site, theirs multisite.View) {
	for _, step := range multisite.Reconcile(s.name, peer.name, s.records, theirs, true) {
		s.changes++
		switch own := s.find(step.ID); step.Do {
		case multisite.Admit:
			if share := peer.find(step.ID); share != nil {
				s.records = append(s.records, multisite.Record{ID: step.ID, Home: peer.name, Plan: share.Plan, Order: multisite.Order{Active: share.Order.Active}})
			}
		case multisite.Follow:
			if next, ok := own.Follow(s.name, peer.name, step.Placement); ok {
				s.place(own, next)
			}
		case multisite.Obey:
			s.obey(own, step.Order)
		case multisite.Forget:
			s.forget(step.ID)
		default:
			s.world.fault("site %s cannot %s", s.name, step.Do)
		}
	}
}

// order simulates an operator's command in this site.
func (s *site) order(own *multisite.Record, o multisite.Order) {
	o.Number, o.Site = max(own.Order.Number+1, s.world.now.Milliseconds()), s.name
	s.changes++
	s.obey(own, o)
}

// obey applies an order. A kill takes effect without the usual wait.
func (s *site) obey(own *multisite.Record, o multisite.Order) {
	if own.Order, own.Ended = o, o.Kill != nil; own.Ended && own.Home == s.name {
		s.forget(own.ID)
	}
}

func (s *site) place(own *multisite.Record, p multisite.Placement) {
	s.changes++
	own.Plan.Placement = p
	if err := own.Plan.Check(sites.CheckName); err != nil {
		s.world.fault("site %s places %s: %v", s.name, own.ID, err)
	}
	key := [2]string{own.ID, p.Version()}
	if old, known := s.world.versions[key]; known && !reflect.DeepEqual(old, p) {
		s.world.fault("topology %s has two placements of one version: %+v and %+v", own.ID, old, p)
	}
	s.world.versions[key] = p
}

func (s *site) slide(r multisite.Slide) {
	own := s.find(r.Topology)
	next, err := own.Slide(s.name, r)
	if err != nil {
		s.world.fault("site %s refuses its own policy's %+v: %v", s.name, r, err)
		return
	}
	s.world.story = append(s.world.story, fmt.Sprintf("%v %s %s: %s", s.world.now, own.ID, next.Version(), next.Why))
	s.place(own, next)
}

func (s *site) mindAbsence() {
	s.sees = make([]string, 0, len(s.lines))
	for _, l := range s.lines {
		seen := multisite.Seen{Away: max(0, s.world.now-l.heard-sites.Patience), Terms: l.last.Terms}
		if seen.Away == 0 {
			seen.Sees, s.sees = l.last.sees, append(s.sees, l.peer.name)
		}
		s.peers[l.peer.name] = seen
	}
	for _, r := range s.watch.Failovers(s.name, s.records, s.peers, s.world.clock(), failover) {
		s.slide(r)
	}
}

func (s *site) mindLoad() {
	s.load.Spans, s.load.Work = slices.Clone(s.records), nil
	for _, own := range s.records {
		if tasks := own.Plan.TasksIn(s.name); !own.Ended {
			s.load.Work = append(s.load.Work,
				multisite.Work{Topology: own.ID, Component: "count", Cores: float64(tasks["count"]) * usualCores},
				multisite.Work{Topology: own.ID, Component: "split", Cores: float64(tasks["split"]) * (usualCores + s.world.heat[own.ID])})
		}
	}
	if advice := s.load.Advise(); s.damper.Due(advice, s.world.clock()) {
		s.slide(*advice.Slide)
	}
}

func (s *site) lives(node string) bool {
	return slices.ContainsFunc(s.supervisors, func(v scheduler.Supervisor) bool { return v.ID == node })
}

func (s *site) lose(node string) {
	s.changes++
	s.supervisors = slices.DeleteFunc(s.supervisors, func(v scheduler.Supervisor) bool { return v.ID == node })
}

func (s *site) pass() {
	in := scheduler.Input{Now: s.world.clock().Unix(), Supervisors: s.supervisors}
	for _, own := range s.records {
		if !own.Ended {
			in.Topologies = append(in.Topologies, s.wish(own))
		}
	}
	out, err := scheduler.Schedule(in)
	if err != nil {
		s.world.fault("site %s: %v", s.name, err)
	}
	clear(s.assigned)
	for _, o := range out.Topologies {
		s.assigned[o.ID] = o.Placements
	}
	if !out.Again {
		s.scheduled = s.changes
	}
}

func (s *site) wish(own multisite.Record) scheduler.Topology {
	var all []topology.Executor
	for _, c := range own.Plan.Components {
		for task := c.First; task <= c.Last; task++ {
			all = append(all, topology.Executor{Start: task, End: task, Component: c.ID})
		}
	}
	t := scheduler.Topology{ID: own.ID, Workers: workers}
	for _, e := range own.Plan.Divide(s.name, all)[s.name] {
		t.Executors = append(t.Executors, scheduler.Executor{Start: e.Start, End: e.End})
	}
	for _, p := range s.assigned[own.ID] {
		t.Current = append(t.Current, scheduler.Current{Placement: p, Alive: s.lives(p.Slot.Node)})
	}
	t.Rebalance = !slices.EqualFunc(t.Executors, t.Current, func(e scheduler.Executor, c scheduler.Current) bool { return e == c.Executor })
	return t
}
