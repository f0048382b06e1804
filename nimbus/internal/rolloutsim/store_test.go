// SPDX-License-Identifier: Apache-2.0

// This file models the znodes of keyed state. The model of Nimbus stands for the other znodes, and outlives each leader.

package rolloutsim

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/nimbus/internal/replication"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

type reportID struct {
	state stateapi.Name
	from  replica.Peer
}

type store struct {
	records map[stateapi.Name]statestore.Record
	// sorted has the same records, in a fixed order.
	sorted  []statestore.Record
	reports map[reportID]replica.Report
	loads   map[string]statestore.Load
	after   uint64
	survey  uint64
}

func newStore() store {
	return store{records: map[stateapi.Name]statestore.Record{}, reports: map[reportID]replica.Report{}, loads: map[string]statestore.Load{}}
}

// znodes implements the stores of the packages replication and states. It lacks the methods for claims, of which there are none.
type znodes struct {
	replication.States
	w *world
}

func (z znodes) Apply(ctx context.Context, updates []statestore.Update) error {
	if len(updates) == 0 || ctx.Err() != nil {
		return ctx.Err()
	}
	z.w.mu.Lock()
	defer z.w.mu.Unlock()
	s := &z.w.store
	for _, u := range updates {
		for _, r := range u.Answers {
			delete(s.reports, reportID{r.Def.Name, r.From})
		}
		s.records[u.New.Def.Name] = u.Written()
		if !u.New.Exists() {
			delete(s.records, u.New.Def.Name)
			s.after = max(s.after, u.New.Config.Epoch)
		}
		if c := u.New.Config; !u.New.Same(u.Old.Word) {
			z.w.tell("%s %d/%d: primary %s, opened %t, next %s, target %s, replicas %v, learners %v, missing %v",
				u.New.Def.Component, u.New.Def.Task, u.New.Def.Tasks, c.Owner, c.Opened, c.Next, c.Heir.Peer, c.Copies, c.Learners, u.New.Missing)
		}
	}
	s.sorted = slices.SortedFunc(maps.Values(s.records), func(a, b statestore.Record) int { return strings.Compare(a.Def.Key(), b.Def.Key()) })
	z.w.reach("a record is stored", nil)
	return nil
}

func (z znodes) Records(context.Context) (records []statestore.Record, after uint64, _ error) {
	z.w.mu.Lock()
	defer z.w.mu.Unlock()
	return slices.Clone(z.w.store.sorted), z.w.store.after, nil
}

func (z znodes) RecordsOf(ctx context.Context, _, _ string) (setRecords []replica.SetRecord, _ error) {
	records, _, err := z.Records(ctx)
	for _, r := range records {
		setRecords = append(setRecords, r.Word)
	}
	return setRecords, err
}

func (z znodes) Reports(context.Context) (reports []statestore.Report, _ error) {
	z.w.locked(func() {
		for _, r := range z.w.store.reports {
			reports = append(reports, statestore.Report{Report: r})
		}
	})
	return reports, nil
}

func (z znodes) Hosts(context.Context) (map[string]statestore.Host, error) {
	hosts := map[string]statestore.Host{}
	z.w.locked(func() {
		for id, m := range z.w.machines {
			if m.silence() < session {
				hosts[id] = statestore.Host{Addr: id, Surveys: true, Survey: m.survey, Stages: !z.w.legacy}
			}
		}
	})
	return hosts, nil
}

func (z znodes) Survey(context.Context) (term uint64, _ error) {
	z.w.locked(func() { term = z.w.store.survey })
	return term, nil
}

func (z znodes) StartSurvey(_ context.Context, term uint64) error {
	z.w.locked(func() { z.w.store.survey = term })
	return nil
}

func (z znodes) Loads(context.Context) (loads []statestore.Load, _ error) {
	z.w.locked(func() { loads = slices.Collect(maps.Values(z.w.store.loads)) })
	return loads, nil
}

func (z znodes) SetLoad(ctx context.Context, load statestore.Load) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	z.w.locked(func() {
		z.w.store.loads[load.ID] = load
		z.w.reach("the load is committed", nil)
	})
	return nil
}

func (z znodes) RemoveLoad(_ context.Context, id string) error {
	z.w.locked(func() { delete(z.w.store.loads, id) })
	return nil
}

func (znodes) Key(context.Context) ([]byte, error) { return []byte("key"), nil }

func (znodes) Claims(context.Context) (map[stateapi.Name][]replica.Claim, error) {
	return map[stateapi.Name][]replica.Claim{}, nil
}

func (znodes) Inventories(context.Context) (map[string]statestore.Inventory, error) {
	return map[string]statestore.Inventory{}, nil
}

func (znodes) Inventory(context.Context, string) (statestore.Inventory, error) {
	return statestore.Inventory{}, nil
}

func (znodes) Removals(context.Context) (map[stateapi.Name]statestore.Removal, error) {
	return map[stateapi.Name]statestore.Removal{}, nil
}

// The world wakes Nimbus, so the watches have nothing to do.

func (znodes) WatchClaims(context.Context, func()) error  { return nil }
func (znodes) WatchHosts(context.Context, func()) error   { return nil }
func (znodes) WatchReports(context.Context, func()) error { return nil }
