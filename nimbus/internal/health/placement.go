// SPDX-License-Identifier: Apache-2.0

// The findings about the sites in which a topology's tasks run.

package health

import (
	"maps"
	"slices"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/thrift/storm"
)

// placementOf examines a readable topology. Only the home reports what the submitter has chosen.
func placementOf(t *model.Topology, sources []model.SpoutSource) (found problems.Placement) {
	s := t.MultiSite
	if s == nil || s.Plan.Dataflow {
		return found
	}
	at := s.Plan.Placement
	for _, a := range s.Plan.Absences() {
		found.Absences = append(found.Absences, problems.Absence(a))
	}
	for _, id := range s.Keyed[s.Here] {
		if s.Copy != "" && at.IsRegional(id) {
			found.Unreplicated = append(found.Unreplicated, id)
		}
	}
	found.SharedSources = sharedSources(at, sources)
	if !t.AtHome() {
		found.Home = s.Home
		return found
	}
	for _, id := range slices.Sorted(maps.Keys(t.Code.User.Spouts)) {
		if spread := spreadOf(at, id); len(spread.Sites) > 1 && !at.IsRegional(id) {
			found.DividedSpouts = append(found.DividedSpouts, spread)
		}
	}
	found.Shuffles = crossingShuffles(at, t.Code.User)
	return found
}

func spreadOf(at multisite.Placement, id string) problems.Spread {
	return problems.Spread{Component: id, Sites: at.SitesOf(id)}
}

// crossingShuffles leaves out those that lead from regions to one site, which is what regions are for.
func crossingShuffles(at multisite.Placement, user *storm.StormTopology) (all []problems.CrossingShuffle) {
	for _, in := range multisite.InputsOf(user) {
		shuffles := slices.Contains([]string{"shuffle", "none", "local_or_shuffle"}, in.Grouping)
		gathers := at.IsRegional(in.From) && at.OnlySite(in.To) != ""
		if shuffles && !gathers && at.Crosses(in.From, in.To) {
			all = append(all, problems.CrossingShuffle{From: spreadOf(at, in.From), To: spreadOf(at, in.To)})
		}
	}
	return all
}

// withEarlierSources keeps what a spout has last said in a site where its notice is gone, because newer errors push that out.
func withEarlierSources(current, earlier []model.SpoutSource) []model.SpoutSource {
	all := slices.Clone(current)
	for _, old := range earlier {
		if !slices.ContainsFunc(current, func(s model.SpoutSource) bool { return s.Site == old.Site && s.Spout == old.Spout }) {
			all = append(all, old)
		}
	}
	return all
}

// sharedSources returns the regional spouts that read a topic in more than one of their sites.
func sharedSources(at multisite.Placement, sources []model.SpoutSource) (all []problems.SharedSource) {
	for _, id := range slices.Sorted(maps.Keys(at.Regions)) {
		own := slices.DeleteFunc(slices.Clone(sources), func(s model.SpoutSource) bool { return s.Spout != id })
		var sites, topics []string
		for _, one := range own {
			for _, other := range own {
				if shared := one.Shared(other.Source); one.Site != other.Site && len(shared) > 0 {
					sites = append(sites, one.Site)
					topics = append(topics, shared...)
				}
			}
		}
		if len(sites) > 0 {
			all = append(all, problems.SharedSource{Component: id, Sites: distinct(sites), Topics: distinct(topics)})
		}
	}
	return all
}

func distinct(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }
