// SPDX-License-Identifier: Apache-2.0

package failure

import (
	"testing"
	"time"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestAnIsolatedLeaderMovesNothingAndStepsAside(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		other          time.Duration // the last heartbeat of the second supervisor, or 0 for none
		now            time.Duration
		lost, isolated bool
	}{
		"TheOtherIsHeard":        {other: 4 * time.Second, now: 5 * time.Second, lost: true},
		"TheOtherWasCutOffToo":   {other: 900 * time.Millisecond, now: 5 * time.Second},
		"TheOtherWasNeverHeard":  {now: time.Minute, isolated: true},
		"ThereIsNowhereToMoveTo": {other: 900 * time.Millisecond, now: 6 * time.Second, lost: true},
	} {
		start, isolated := time.Now(), false
		fd := New(Config{Detection: 5 * time.Second, TaskTimeout: 30 * time.Second}, start)
		fd.Deps, fd.lastPoll = Deps{Model: model.New(""), Isolated: func() { isolated = true }}, start.Add(c.now)
		fd.Model.Load([]*model.Topology{oneWorker(start)}, map[string]*storm.SupervisorInfo{"sup-1": {}, "sup-2": {}}, start)
		if fd.supervisorBeat("sup-1", start); c.other > 0 {
			fd.supervisorBeat("sup-2", start.Add(c.other))
		}
		fd.checkIsolation(fd.lastPoll)
		if j := fd.Verdict(fd.lastPoll); j.Lost["sup-1"] != c.lost || len(j.Dead) > 0 != c.lost || isolated != c.isolated {
			t.Errorf("%s: %+v, isolated: %t", name, j, isolated)
		}
	}
}
