// SPDX-License-Identifier: Apache-2.0

// This file remembers the tasks that failovers have taken from their sites, so that an operator can bring them back.

package multisite

import (
	"errors"
	"slices"
)

// Displacement is a range of tasks, including both ends, that a failover has taken from the site From to the site To. It is kept so that an
// operator can bring them back, and counts only for the tasks that still run in To.
type Displacement struct {
	First int32  `json:"first"`
	Last  int32  `json:"last"`
	From  string `json:"from"`
	To    string `json:"to"`
}

// displacedFrom returns the site from which a failover has taken a task that has not slid since, or "".
func (p Placement) displacedFrom(c Component, task int32) string {
	i, found := slices.BinarySearchFunc(p.Displaced, task, func(d Displacement, task int32) int { return int(min(max(task, d.First), d.Last) - task) })
	if !found || p.Displaced[i].To != p.SiteOf(c, task) {
		return ""
	}
	return p.Displaced[i].From
}

// displacedAfter returns the tasks that failovers have left away from their sites (Placement.Displaced), once a slide has led to the
// placement next. failover says whether that slide is itself a failover.
func (p Plan) displacedAfter(next Placement, failover bool) (all []Displacement) {
	for _, c := range p.Components {
		for task := c.First; task <= c.Last; task++ {
			d := Displacement{First: task, Last: task, From: p.Placement.displacedFrom(c, task), To: p.Placement.SiteOf(c, task)}
			if failover && d.From == "" {
				d.From = d.To
			}
			if failover {
				d.To = next.SiteOf(c, task)
			}
			if d.From != "" && d.From != d.To {
				all = appendDisplacement(all, d)
			}
		}
	}
	return all
}

func appendDisplacement(all []Displacement, d Displacement) []Displacement {
	if len(all) > 0 {
		last := &all[len(all)-1]
		if last.Last+1 == d.First && last.From == d.From && last.To == d.To {
			last.Last = d.Last
			return all
		}
	}
	return append(all, d)
}

// Absence counts the tasks of a component that run in site To because site From has failed over.
type Absence struct {
	Component, From, To string
	Tasks               int
}

// Absences lists the tasks that failovers have left away from their sites.
func (p Plan) Absences() (all []Absence) {
	if len(p.Placement.Displaced) == 0 {
		return nil
	}
	for _, c := range p.Components {
		for task := c.First; task <= c.Last; task++ {
			from := p.Placement.displacedFrom(c, task)
			if from == "" {
				continue
			}
			to := p.Placement.SiteOf(c, task)
			i := slices.IndexFunc(all, func(a Absence) bool { return a.Component == c.ID && a.From == from && a.To == to })
			if i < 0 {
				i = len(all)
				all = append(all, Absence{Component: c.ID, From: from, To: to})
			}
			all[i].Tasks++
		}
	}
	return all
}

// checkDisplaced returns an error unless the ranges in Placement.Displaced are valid, ascending and disjoint, and name only members.
func (p Placement) checkDisplaced() error {
	var last int32
	for _, d := range p.Displaced {
		if d.First <= last || d.Last < d.First || d.Last > maxTasks || !p.Has(d.From) || !p.Has(d.To) {
			return errors.New("the list of the tasks that have failed over is malformed")
		}
		last = d.Last
	}
	return nil
}
