// SPDX-License-Identifier: Apache-2.0

// This file tests what becomes of a state's gaps under each use by its topology.

package replication

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/continuity"
	"github.com/gust-stream/gust/stateapi/replica"
)

func TestGapsFollowTheRunningVersion(t *testing.T) {
	t.Parallel()
	const since = 100
	const now = 900
	type gaps = []replica.InputGap
	state := func(change func(*replica.SetRecord), open ...replica.GapCause) replica.SetRecord {
		w := replica.SetRecord{Config: replica.Config{Epoch: 1, Owner: "a"}}
		for _, cause := range open {
			w = w.WithGaps(replica.InputGap{Cause: cause})
		}
		if change != nil {
			change(&w)
		}
		return w
	}
	left := func(w *replica.SetRecord) { w.Left = "us" }
	came := func(w *replica.SetRecord) { w.Came = "arrival" }
	fetching := func(w *replica.SetRecord) { w.Fetch = "us" }
	fetched := func(w *replica.SetRecord) { w.Fetched = replica.Stamp{History: 1, Term: 7e6} }
	plain := state(nil)
	for name, c := range map[string]struct {
		usage     usage
		old, next replica.SetRecord
		want      gaps
	}{
		"Used":              {usage{used: true}, plain, plain, nil},
		"Killed":            {usage{}, plain, plain, nil},
		"Missed":            {usage{missed: true, since: since}, plain, plain, gaps{{Cause: replica.GapUnused, From: since}}},
		"Abroad":            {usage{missed: true, since: since}, plain, state(left), gaps{{Cause: replica.GapElsewhere, From: since}}},
		"Unopened":          {usage{used: true, unopened: true, since: since}, plain, plain, gaps{{Cause: replica.GapUnopened, From: since}}},
		"OpenedLate":        {usage{used: true}, plain, state(nil, replica.GapUnopened), nil},
		"OpenedByTheNext":   {usage{used: true, since: since}, plain, state(nil, replica.GapUnopened), gaps{{Cause: replica.GapUnopened, Until: now}}},
		"Abandoned":         {usage{used: true}, plain, state(nil, replica.GapAbandoned), gaps{{Cause: replica.GapAbandoned}}},
		"StoredByTheNext":   {usage{used: true, since: since}, plain, state(nil, replica.GapAbandoned), gaps{{Cause: replica.GapAbandoned, Until: now}}},
		"StillUnused":       {usage{}, plain, state(nil, replica.GapUnused), gaps{{Cause: replica.GapUnused}}},
		"UsedAgain":         {usage{used: true, rereads: true}, plain, state(nil, replica.GapUnused), gaps{{Cause: replica.GapUnused, Until: now}}},
		"StaleWithoutATask": {usage{}, plain, state(nil, replica.GapStale), gaps{{Cause: replica.GapStale, Until: now}}},
		"AwaitsTheStandby":  {usage{}, plain, state(fetching, replica.GapLost), gaps{{Cause: replica.GapLost}}},
		"FreshSubmit":       {usage{used: true, fresh: true}, replica.SetRecord{}, state(nil, replica.GapRemoved), nil},
		"OthersContinue":    {usage{used: true}, replica.SetRecord{}, state(nil, replica.GapRemoved), gaps{{Cause: replica.GapRemoved, Until: now}}},
		"FurtherTask":       {usage{used: true, dropped: true}, replica.SetRecord{}, plain, gaps{{Cause: replica.GapDropped, Until: now}}},
		"ReadAgain":         {usage{used: true, rereads: true}, plain, state(nil, replica.GapEmptied), nil},
		"LostWhileReading":  {usage{used: true, rereads: true, fresh: true}, plain, state(nil, replica.GapLost), gaps{{Cause: replica.GapLost, Until: now}}},
		"Slide":             {usage{used: true, lags: true}, plain, state(came), nil},
		"FailoverWithWait":  {usage{used: true, failoverSince: 501}, plain, state(came), nil},
		"FailoverWithLag": {
			usage{used: true, lags: true, failoverSince: 501}, plain, state(came), gaps{{Cause: replica.GapStandby, From: 500, Until: now}},
		},
		"RestoreWithLag": {usage{used: true, lags: true}, state(fetching), state(fetched), gaps{{Cause: replica.GapStandby, From: 7, Until: now}}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if diff := cmp.Diff(c.want, c.usage.withGaps(c.old, c.next, now).Gaps); diff != "" {
				t.Errorf("the gaps differ (-want +got):\n%s", diff)
			}
		})
	}
}

func TestAStatefulBoltWithStormsProviderMissesItsState(t *testing.T) {
	t.Parallel()
	const gusts = "io.github.guststream.state.KeyValueStateProvider"
	for provider, want := range map[string]bool{"": true, "org.apache.storm.redis.state.RedisKeyValueStateProvider": true, gusts: false} {
		c := kafkaCode("count", config.Conf{config.TopologyStateProvider: provider})
		if continuity.HasStormsProvider(c, "count") {
			t.Errorf("a plain bolt has the provider %q", provider)
		}
		c.User.Bolts["count"].BoltObject.SerializedJava = []byte("org.apache.storm.topology.StatefulBoltExecutor")
		if got := continuity.HasStormsProvider(c, "count"); got != want {
			t.Errorf("the provider %q gives %t", provider, got)
		}
	}
}
