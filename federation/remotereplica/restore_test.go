// SPDX-License-Identifier: Apache-2.0

// This file tests restores, conflicting histories, and the retention of replicas whose topology has ended.

package remotereplica

import (
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi/replica"
)

// replicated returns two sites, with a state in eu whose replica is in us.
func replicated(t *testing.T, mode multisite.ReplicationMode) (eu, us *site) {
	t.Helper()
	eu, us = startPair(t, withStandby(multisite.Wait))
	testbed.Must(t, eu.write(t.Context(), eu.open(t, "count"), put("a", "1")))
	eu.change(func() { eu.record.Copy = mode })
	return eu, us
}

func (s *site) change(do func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	do()
	notify(s.changed)
}

// wipe deletes the state and its record. The next history asks the site fetch, if any, for its replica, and has a higher epoch
// than the replica.
func (s *site) wipe(t *testing.T, fetch string) {
	t.Helper()
	name := definition("count").Name
	s.change(func() { s.fetch, s.records[name] = fetch, replica.SetRecord{Config: replica.Config{Epoch: 50}} })
	testbed.Must(t, s.store.Evict(t.Context(), name))
}

func resubmit(id string, sites ...*site) {
	for _, s := range sites {
		s.change(func() { s.record.ID = id })
	}
}

func (s *site) orphans() (n int) {
	d := s.remoteStore.Load()
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, e := range d.entries {
		if !e.Orphaned.IsZero() {
			n++
		}
	}
	return n
}

func TestAnEmptySiteRestoresFromItsStandby(t *testing.T) {
	t.Parallel()
	eu, us := replicated(t, multisite.Wait)
	eu.wipe(t, "us")
	session := eu.open(t, "count")
	if got := eu.get(t, session, "a"); got != "1" {
		t.Fatalf("a is %q", got)
	}
	testbed.Must(t, eu.write(t.Context(), session, put("b", "2")))
	takeOver(t, us)
	if session = us.open(t, "count"); us.get(t, session, "a")+us.get(t, session, "b") != "12" {
		t.Error("the standby lacks a commit")
	}
}

func TestAnUnrelatedStateReplacesNoReplica(t *testing.T) {
	t.Parallel()
	eu, us := replicated(t, multisite.Lag)
	eu.wipe(t, "")
	testbed.Must(t, eu.write(t.Context(), eu.open(t, "count"), put("a", "other")))
	often.Until(t, "the conflict", func() bool {
		return len(us.replicaStatus().Rivals) == 1 && strings.Contains(us.replicaStatus().Why, "gust state conflicts")
	})
	takeOver(t, us)
	if got := us.get(t, us.open(t, "count"), "a"); got != "1" {
		t.Errorf("a is %q", got)
	}
}

func TestAReplicaOutlivesItsTopology(t *testing.T) {
	t.Parallel()
	eu, us := replicated(t, multisite.Wait)
	eu.wipe(t, "us")
	resubmit("counts-2", eu, us)
	often.Until(t, "the orphan", func() bool { return us.orphans() == 1 })
	us.stopStore()
	us.startStore(t, 1<<28)
	if h := us.remoteStore.Load().Holdings(); len(h) != 1 || h[0].For != "eu" || !h[0].Has("eu", definition("count")) {
		t.Errorf("the holdings are %+v", h)
	}
	if got := eu.get(t, eu.open(t, "count"), "a"); got != "1" {
		t.Fatalf("a is %q", got)
	}
	often.Until(t, "the new replica to supersede the orphan", func() bool { return us.replicaStatus().Whole && us.orphans() == 0 })
}

func TestAnOrphanGoesOnlyWhenItsSiteAccountsForIt(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		other, removed, old, unreachable, relinked, goes bool
	}{
		"the site has the state":     {goes: true},
		"it has removed the state":   {removed: true, old: true, goes: true},
		"it has another history":     {other: true},
		"it has removed another one": {other: true, removed: true},
		"it has only a record":       {unreachable: true},
		"it had the state before":    {old: true},
		"it may have been restored":  {relinked: true},
	} {
		eu, us := replicated(t, multisite.Wait)
		w, _ := eu.StateWord(t.Context(), definition("count").Name)
		h := multisite.Holding{Site: "eu", Home: "eu", Topology: "counts", Component: "count", Tasks: 1, Removed: c.removed, Unreachable: c.unreachable}
		if h.Histories = map[int32]uint64{0: w.Config.History.ID}; c.other {
			h.Histories[0]++
		}
		reported := Reported{Holdings: []multisite.Holding{h}, Time: time.Now()}
		us.change(func() { us.record.Ended = true })
		d := us.remoteStore.Load()
		often.Until(t, "an orphan without a stream", func() bool {
			d.mu.Lock()
			defer d.mu.Unlock()
			e := d.entries[replicaKey{Topology: "counts-1", Task: 1, State: "count"}]
			return !e.Orphaned.IsZero() && e.stream == nil
		})
		if !c.old {
			reported.Time = time.Now().Add(reportLag)
		}
		if c.relinked {
			reported.Linked = time.Now()
		}
		us.change(func() { us.holdings = reported })
		testbed.Must(t, d.deleteUnneeded(t.Context()))
		if (us.orphans() == 0) != c.goes {
			t.Errorf("%s: %d orphans are left", name, us.orphans())
		}
	}
}

func TestOnlyATasksSiteGetsItsReplicaBack(t *testing.T) {
	t.Parallel()
	_, us := replicated(t, multisite.Wait)
	for from, of := range map[string]string{"asia": "eu", "eu": "asia"} {
		hello := Hello{Topology: "counts-1", Task: 1, State: "count", Restore: Origin{Home: "eu", Topology: "counts", Site: of, Tasks: 1}}
		if err := us.remoteStore.Load().Receive(t.Context(), from, hello, nil, nil); err != ErrNoReplica { //nolint:errorlint // it is not wrapped
			t.Errorf("%s asks for a replica of %s: %v", from, of, err)
		}
	}
}
