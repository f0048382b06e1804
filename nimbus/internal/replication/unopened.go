// SPDX-License-Identifier: Apache-2.0

// Finding the states that a running bolt does not open. Nimbus cannot see that in the code of a bolt in Go or Python, or of one whose fields
// are chosen automatically.

package replication

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/stats"
)

const (
	// unopenedEvery is the interval of the search while a version is young, and unopenedLater that afterwards.
	unopenedEvery = 2 * time.Second
	unopenedLater = time.Minute
)

// openings is the progress of the search in one version.
type openings struct {
	began, looked time.Time
	// unopened has the states whose bolts have executed tuples without them. settled is set once all states have been opened.
	unopened []string
	settled  bool
}

func (o *openings) isDue(now time.Time) bool {
	isTime := now.Sub(o.began) < 2*unopenedLater || now.Sub(o.looked) >= unopenedLater
	return !o.settled && isTime
}

// followOpenings publishes the unopened states by topology id, until ctx ends.
func (rc *Controller) followOpenings(ctx context.Context) {
	versions := map[string]*openings{}
	for clock.Wait(ctx, unopenedEvery) == nil {
		maps.DeleteFunc(versions, func(id string, _ *openings) bool { return !rc.Model.Has(id) })
		inventories := sync.OnceValues(func() (map[string]statestore.Inventory, error) { return rc.States.Inventories(ctx) })
		unopened := map[string][]string{}
		for _, t := range rc.Model.All() {
			if !rc.Leader.Ready() || !takesInput(t) || t.IsDataflow() || !rc.currentSnapshot().topologies[t.Name()] {
				continue
			}
			o := cmp.Or(versions[t.ID], &openings{began: rc.Now()})
			versions[t.ID] = o
			if o.isDue(rc.Now()) {
				if all, err := inventories(); err == nil { // The next round tries again.
					rc.lookAtOpenings(ctx, t, all, o)
				}
			}
			if len(o.unopened) > 0 {
				unopened[t.ID] = o.unopened
			}
		}
		if old := rc.unopened.Swap(&unopened); old != nil && !maps.EqualFunc(*old, unopened, slices.Equal) {
			rc.Wake()
		}
	}
}

func (rc *Controller) lookAtOpenings(ctx context.Context, t *model.Topology, inventories map[string]statestore.Inventory, o *openings) {
	lastUse := map[string]int64{}
	for _, inventory := range inventories {
		for _, line := range inventory.Components {
			if line.Topology == t.Name() && line.Owner == t.StateOwner() && opensIn(t, t.ComponentOfState(line.Component), line.Component) {
				lastUse[line.Component] = max(lastUse[line.Component], line.Opened)
			}
		}
	}
	began := rc.startOf(t)
	maps.DeleteFunc(lastUse, func(_ string, used int64) bool { return used >= began })
	o.looked = rc.Now()
	o.settled = len(lastUse) == 0
	if o.settled {
		o.unopened = nil
		return
	}
	now, err := rc.Statistics.Local(ctx, t)
	if err != nil {
		return
	}
	components := now.Components(stats.AllTime, false)
	o.unopened = slices.DeleteFunc(slices.Sorted(maps.Keys(lastUse)), func(state string) bool {
		bolt := components[t.ComponentOfState(state)]
		return bolt == nil || bolt.Executed == 0
	})
}

// startOf returns a time, in milliseconds since 1970, after which only the workers of a version have used its states.
func (rc *Controller) startOf(t *model.Topology) int64 {
	launched := int64(t.Base.GetLaunchTimeSecs()) * 1000
	if versions := rc.Model.VersionsOf(t); versions != nil {
		return max(launched, versions.Current().Released)
	}
	return launched
}

// isUnopened reports whether the bolt of a state has run without it in the version with an id.
func (rc *Controller) isUnopened(id, state string) bool {
	all := rc.unopened.Load()
	return all != nil && slices.Contains((*all)[id], state)
}
