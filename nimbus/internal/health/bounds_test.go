// SPDX-License-Identifier: Apache-2.0

// This file tests that the monitor forgets the reports of supervisors that have gone.

package health

import (
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/gust-stream/gust/nimbus/internal/model"
)

func TestReportsExpire(t *testing.T) {
	t.Parallel()
	now := time.Now()
	for name, c := range map[string]struct {
		ttl   time.Duration
		table func(*Monitor) *sync.Map
		entry any
		read  func(*Monitor, time.Time)
	}{
		"Shortage": {
			ttl: shortageTTL, table: func(hm *Monitor) *sync.Map { return &hm.shortages }, entry: shortage{heard: now},
			read: func(hm *Monitor, at time.Time) { hm.shortagesAt(at) },
		},
		"Hindrances": {
			ttl: hindrancesTTL, table: func(hm *Monitor) *sync.Map { return &hm.hindrances }, entry: &hindrances{heard: now},
			read: func(hm *Monitor, at time.Time) { hm.hindrancesAt(at) },
		},
		"Clock": {
			ttl: roomTTL, table: func(hm *Monitor) *sync.Map { return &hm.clocks }, entry: clockReading{heard: now},
			read: func(hm *Monitor, at time.Time) { hm.skewedClocks(at) },
		},
	} {
		hm := &Monitor{}
		c.table(hm).Store("node", c.entry)
		for _, age := range []time.Duration{c.ttl - 1, c.ttl + 1} {
			c.read(hm, now.Add(age))
			if _, kept := c.table(hm).Load("node"); kept != (age < c.ttl) {
				t.Errorf("%s: kept after %v: %t", name, age, kept)
			}
		}
	}
}

func TestTheRoomOfASilentSupervisorExpires(t *testing.T) {
	t.Parallel()
	now := time.Now()
	rooms := roomTable{daemons: map[daemon]daemonRoom{{supervisor: "gone"}: {heard: now}, {supervisor: "stays"}: {heard: now.Add(roomTTL)}}}
	if gone := rooms.expire(now.Add(roomTTL + 1)); !slices.Equal(gone, []string{"gone"}) || len(rooms.daemons) != 1 {
		t.Errorf("%v have expired, and %d are left", gone, len(rooms.daemons))
	}
}

func TestARecordedProblemIsForgotten(t *testing.T) {
	t.Parallel()
	now := time.Now()
	hm := &Monitor{recorded: map[string]time.Time{"ended": now, "lasts": now.Add(recordedTTL)}}
	hm.recordProblems(nil, now.Add(recordedTTL+1))
	if keys := slices.Collect(maps.Keys(hm.recorded)); !slices.Equal(keys, []string{"lasts"}) {
		t.Errorf("the recorded problems are %v", keys)
	}
}

// silentDetector has heard from no supervisor.
type silentDetector struct{ Detector }

func (silentDetector) Awaited(model.WorkerID) (model.Wait, bool) { return model.Wait{}, false }

func (silentDetector) SupervisorSilence(string, time.Time) (time.Duration, bool) { return 0, false }

func TestALostSupervisorIsForgottenOnceItHasNoSlots(t *testing.T) {
	t.Parallel()
	now := time.Now()
	hm := &Monitor{Model: model.New(""), Detector: silentDetector{}}
	hm.SupervisorLost("empty", "host", now)
	hm.SupervisorLost("used", "host", now)
	s := &clusterInputs{lost: map[string]bool{}}
	s.Now = now.Add(lostKept + 1)
	hm.findLost(s, map[string]map[int64]bool{"used": {6700: true}})
	for id, want := range map[string]bool{"empty": false, "used": true} {
		if _, kept := hm.lost.Load(id); kept != want {
			t.Errorf("%s is kept: %t, want %t", id, kept, want)
		}
	}
}
