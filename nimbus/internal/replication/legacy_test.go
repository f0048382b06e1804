// SPDX-License-Identifier: Apache-2.0

// This file tests how Nimbus recognizes the supervisors of older releases.

package replication

import (
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster/statestore"
)

// allHeard is a failure detector that has just heard every supervisor.
type allHeard struct{}

func (allHeard) SupervisorSilence(string, time.Time) (time.Duration, bool) { return 0, true }
func (allHeard) InDoubt(string, time.Time) bool                            { return false }
func (allHeard) Overdue(string, bool, time.Time) bool                      { return false }
func (allHeard) PeerSilence(string, time.Time) time.Duration               { return 0 }

func TestOnlyARegistrationMakesASupervisorLegacy(t *testing.T) {
	t.Parallel()
	now := time.Now()
	s := newRecordSet()
	s.peers = map[string]statestore.Host{"current": {Stages: true}, "old": {}}
	s.until["unregistered"] = now.Add(time.Second)
	live := s.alive(nil, allHeard{}, time.Minute, now)
	if len(live) != 3 {
		t.Fatalf("the live hosts are %+v", live)
	}
	for _, c := range live {
		if c.Legacy != (c.Peer == "old") {
			t.Errorf("%+v", c)
		}
	}
}
