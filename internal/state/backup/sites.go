// SPDX-License-Identifier: Apache-2.0

// This file exports and imports the states that a dataflow has in several sites. internal/state/relay/cut_sites.go describes the cut.

package backup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/thrift/extension"
)

// openOrigin begins the cut of a topology, and makes sure that a part of a dataflow is not taken for the whole.
func openOrigin(ctx context.Context, c relay.Caller, scope relay.Scope, o ExportOptions) (origin, error) {
	spread, err := relay.FindSites().Ask(ctx, c, scope, "", struct{}{})
	if extension.CodeOf(err) == extension.Invalid && errcode.LacksStateOperation.InError(err) {
		return openInOlderSite(ctx, c, scope, o)
	}
	if err != nil {
		return origin{}, err
	}
	switch {
	case slices.Equal(o.Sites, []string{spread.Here}):
		return openHere(ctx, c, scope)
	case len(o.Sites) > 0:
		return openSites(ctx, c, spread, o.Sites)
	}
	var from origin
	if len(spread.Sites) > 0 {
		from, err = openAllSites(ctx, c, spread)
	}
	if spread.Running && errors.Is(err, relay.ErrNoDataflow) {
		return from, fmt.Errorf("%w; wait for its first checkpoint, and remove any state that an earlier topology of this name has left there", err)
	}
	if len(spread.Sites) == 0 || errors.Is(err, relay.ErrNoDataflow) {
		from, err = openHere(ctx, c, scope)
	}
	if err == nil && !spread.Running {
		o.warnOfLooseEnd(from.States)
	}
	return from, err
}

func openHere(ctx context.Context, c relay.Caller, scope relay.Scope) (origin, error) {
	cut, err := relay.OpenCut(ctx, c, scope)
	if err != nil {
		return origin{}, err
	}
	return origin{CutInfo: cut.CutInfo, read: cut.Read, close: cut.Close}, nil
}

// openInOlderSite is openOrigin for a Nimbus of gust 0.3.0, which reaches no other site.
func openInOlderSite(ctx context.Context, c relay.Caller, scope relay.Scope, o ExportOptions) (origin, error) {
	from, err := openHere(ctx, c, scope)
	if err != nil || slices.Equal(o.Sites, []string{from.Site}) {
		return from, err
	}
	atHome := stateapi.UserOf(from.Scope.Owner) == from.Scope.Owner
	if len(o.Sites) > 0 || atHome && looseEnd(from.States) != "" {
		from.close(ctx)
		return origin{}, fmt.Errorf("the Nimbus of site %s runs a release of gust that cannot export the states of several sites; "+
			"upgrade it, or export only that site with --sites %[1]s", from.Site)
	}
	o.warnOfLooseEnd(from.States)
	return from, nil
}

func (o *Options) warnOfLooseEnd(states []relay.CutState) {
	if stage := looseEnd(states); stage != "" {
		o.warn(fmt.Sprintf("the export has %s, but not the other end of that edge between sites; "+
			"a dataflow is exported as a whole in its home, while all its sites have their state", stage))
	}
}

// looseEnd returns an outbox of a dataflow whose inbox is not among the states, or the reverse, or "".
func looseEnd(states []relay.CutState) string {
	has := map[string]bool{}
	for i := range states {
		has[states[i].Component] = states[i].Encoder == stateapi.DataflowEncoder
	}
	for _, stage := range slices.Sorted(maps.Keys(has)) {
		for end, other := range map[string]string{".outbox": ".inbox", ".inbox": ".outbox"} {
			if stem, isEnd := strings.CutSuffix(stage, end); isEnd && has[stage] && strings.Contains(stem, ".") && !has[stem+other] {
				return stage
			}
		}
	}
	return ""
}

// openAllSites is openSites for all sites of a dataflow, which an update must not have changed before the cut.
func openAllSites(ctx context.Context, c relay.Caller, spread relay.Spread) (origin, error) {
	from, err := openSites(ctx, c, spread, spread.Sites)
	if err != nil {
		return from, err
	}
	after, err := relay.FindSites().Ask(ctx, c, spread.Scope, "", struct{}{})
	if err == nil && slices.ContainsFunc(after.Sites, func(site string) bool { return !slices.Contains(spread.Sites, site) }) {
		err = errors.New("a site has been added to the dataflow meanwhile; export again")
	}
	if err != nil {
		from.close(ctx)
		return origin{}, err
	}
	return from, nil
}

func openSites(ctx context.Context, c relay.Caller, spread relay.Spread, sites []string) (origin, error) {
	cuts, err := relay.OpenCuts(ctx, c, spread.Scope, sites)
	if err != nil {
		return origin{}, err
	}
	type place struct {
		cut   *relay.Cut
		index int
	}
	var places []place
	from := origin{Scope: spread.Scope, Site: spread.Here, Checkpointed: true, close: cuts.Close}
	for _, cut := range cuts {
		for i := range cut.States {
			from.States = append(from.States, cut.States[i])
			from.sites = append(from.sites, cut.Site)
			places = append(places, place{cut, i})
		}
	}
	from.read = func(ctx context.Context, state int, yield func(relay.Record) error) error {
		return places[state].cut.Read(ctx, places[state].index, yield)
	}
	return from, nil
}

// Sites returns the sorted sites of an export of several, and otherwise nil.
func (m *Manifest) Sites() (sites []string) {
	for i := range m.States {
		if site := m.States[i].Site; site != "" && !slices.Contains(sites, site) {
			sites = append(sites, site)
		}
	}
	slices.Sort(sites)
	return sites
}

// Only returns the part of an export that has the states of some of its sites.
func (m *Manifest) Only(sites ...string) *Manifest {
	part := *m
	part.States = slices.DeleteFunc(slices.Clone(m.States), func(s State) bool { return !slices.Contains(sites, s.Site) })
	return &part
}

// Loads has the loads of one import, by site. An export of one site has a single load, under the name "".
type Loads map[string]*relay.Load

// BeginLoads begins a load in each site of an export, or in none. The caller must close them.
func BeginLoads(ctx context.Context, c relay.Caller, scope relay.Scope, m *Manifest, o relay.LoadOptions) (Loads, error) {
	loads := Loads{}
	for _, site := range m.loadSites() {
		there := c
		if site != "" {
			there = relay.InSite(c, scope, site)
		}
		load, err := relay.BeginLoad(ctx, there, scope, o)
		if err != nil {
			loads.Close(ctx)
			return nil, err
		}
		loads[site] = load
	}
	return loads, nil
}

func (m *Manifest) loadSites() []string {
	if sites := m.Sites(); sites != nil {
		return sites
	}
	return []string{""}
}

// Import sends the states of an export to their sites, and commits the loads only when all sites have staged theirs.
func (loads Loads) Import(ctx context.Context, store Store, m *Manifest, o Options) error {
	count := o.meter(m.States)
	sites := m.loadSites()
	for _, site := range sites {
		if err := stage(ctx, loads[site], store, m.Only(site), count); err != nil {
			return fmt.Errorf("nothing was imported from export %s: %w", m.ID, err)
		}
	}
	for i, site := range sites {
		err := loads[site].Commit(ctx)
		if err != nil && len(sites) > 1 {
			return fmt.Errorf("the import has succeeded in only %d of %d sites; repeat it with --force before you submit the dataflow: %w", i, len(sites), err)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Close aborts the loads that were not committed, even if ctx has ended.
func (loads Loads) Close(ctx context.Context) {
	for _, load := range loads {
		load.Close(ctx)
	}
}
