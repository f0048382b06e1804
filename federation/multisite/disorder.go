// SPDX-License-Identifier: Apache-2.0

// This file finds the windows that may compute something else than in one site, although the gateways deliver in order.

package multisite

import (
	"fmt"
	"slices"
	"strings"
)

// Disorder says why a delay between sites can change the results of a window. Why and Advice are sentences without a full stop.
type Disorder struct {
	Window string `json:"window"`
	// Cause is a short key, such as "parallel", that tells the disorders of one window apart.
	Cause  string `json:"cause"`
	Why    string `json:"why"`
	Advice string `json:"advice"`
}

// What returns the disorder's effect, as a sentence that names the window.
func (d Disorder) What() string {
	return fmt.Sprintf("a delay between sites can change the results of the window %q", d.Window)
}

// Disorders returns the disorders that follow from the placement, which every member knows.
func (s Record) Disorders() (all []Disorder) {
	if len(s.Windows.Inputs) == 0 {
		return nil
	}
	for _, site := range s.Plan.Placement.Members {
		fed := fedByOtherSites(slices.DeleteFunc(s.hopsInto(site), s.isUnorderedBroadcast))
		for _, id := range s.Windows.ProcessingTime {
			if fed[id] {
				all = append(all, Disorder{
					Window: id, Cause: "processing-time",
					Why:    "it forms windows by processing time, so it gets the backlog of a delayed site in one window",
					Advice: "give it a timestamp field, so that it uses event time and waits for that site",
				})
			}
		}
		for _, m := range s.Merges(site) {
			for _, d := range slices.Concat(s.secondBorder(m), s.parallelBolts(m), directStream(m)) {
				all = append(all, m.forEachWindow(d)...)
			}
		}
	}
	var distinct []Disorder
	for _, d := range all {
		if !slices.ContainsFunc(distinct, func(o Disorder) bool { return o.Window == d.Window && o.Cause == d.Cause }) {
			distinct = append(distinct, d)
		}
	}
	return distinct
}

func (m Merge) forEachWindow(d Disorder) (all []Disorder) {
	for _, d.Window = range m.Windows {
		all = append(all, d)
	}
	return all
}

// secondBorder returns a disorder if tuples cross two borders on their way into a merge. The second gateway gives them a new stamp, so
// their original order is lost.
func (s Record) secondBorder(m Merge) []Disorder {
	for _, h := range m.Entries {
		before := slices.DeleteFunc(s.hopsInto(h.FromSite), s.isUnorderedBroadcast)
		if h.Crosses() && fedByOtherSites(before)[h.From] {
			return []Disorder{{
				Cause: "second-border",
				Why: fmt.Sprintf("%q in site %s gets tuples from another site and passes them on to site %s, and their order is not kept "+
					"over two borders in a row or on a cycle", h.From, h.FromSite, h.ToSite),
				Advice: fmt.Sprintf("run %q only in the sites of its input, with gust.topology.regional if those are several, or only in the site of the window", h.From),
			}}
		}
	}
	return nil
}

// parallelBolts returns a disorder if a merge has parallel paths to its windows, on which tuples can overtake each other.
func (s Record) parallelBolts(m Merge) []Disorder {
	var senders []string
	paths := 0
	for _, h := range m.Inner {
		senders = sortedUnion(senders, h.From)
		paths = max(paths, s.Plan.TasksIn(h.FromSite)[h.From])
	}
	var entered []string
	for _, h := range m.Entries {
		entered = sortedUnion(entered, h.To)
	}
	if max(paths, len(entered)) < 2 {
		return nil
	}
	return []Disorder{{
		Cause: "parallel",
		Why: fmt.Sprintf("tuples reach it in parallel through %s, which can reorder a backlog by more than the window's lag",
			strings.Join(senders, ", ")),
		Advice: "run those bolts in the sites that send the tuples, or raise the lag; the problem late-tuples reports any loss",
	}}
}

func directStream(m Merge) []Disorder {
	for _, h := range m.Entries {
		if !h.Crosses() && h.Grouping == "direct" {
			return []Disorder{{
				Cause:  "direct",
				Why:    fmt.Sprintf("%q sends to %q on a direct stream within site %s, which does not wait for the other sites", h.From, h.To, h.ToSite),
				Advice: fmt.Sprintf("use another grouping, or run %q in another site", h.To),
			}}
		}
	}
	return nil
}

// WithoutMerges returns a disorder for each event-time window that needs a merge in a site. It is for a site that runs an older release of
// gust, which has no merges.
func (s Record) WithoutMerges(site string) (all []Disorder) {
	for _, m := range s.Merges(site) {
		all = append(all, m.forEachWindow(Disorder{
			Cause:  "release-" + site,
			Why:    "site " + site + " runs an older release of gust, which delivers the tuples of other sites as they arrive",
			Advice: "upgrade the gateway and Nimbus of site " + site,
		})...)
	}
	return all
}

// MissingDetours returns a disorder for each window in the site here whose local input bypasses the gateway, and so does not wait for other
// sites. Only that site can compute the result, because a record has only its own site's detours.
func (s Record) MissingDetours(here string) (all []Disorder) {
	for _, m := range s.Merges(here) {
		i := slices.IndexFunc(m.Entries, func(h Hop) bool { return !h.Crosses() && h.Grouping != "direct" && !s.HasDetour(h.Input) })
		if i < 0 {
			continue
		}
		all = append(all, m.forEachWindow(Disorder{
			Cause: "local-" + here,
			Why: fmt.Sprintf("the tuples of %q within site %s do not wait for the other sites, because the topology was submitted "+
				"with another placement or to an older release", m.Entries[i].From, here),
			Advice: "update the topology with its present placement in gust.topology.sites",
		})...)
	}
	return all
}
