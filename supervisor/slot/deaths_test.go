// SPDX-License-Identifier: Apache-2.0

package slot

import (
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestDeathsLastAsLongAsTheAssignment(t *testing.T) {
	t.Parallel()
	m, a := New(DefaultConfig()), &storm.LocalAssignment{TopologyID: "a"}
	m.Step(0, Assigned{Assignment: a})
	m.Step(0, Localized{Attempt: 1, Limits: Limits{FirstHeartbeat: 2 * time.Hour}})
	for i := range time.Duration(maxDeaths + 5) {
		seq := m.Worker()
		for _, ev := range []Event{Started{Seq: seq}, Exited{Seq: seq, Reason: "code 1", Cause: errcode.UnexplainedExit}, Gone{Seq: seq}, Assigned{Assignment: a}} {
			m.Step((i+1)*time.Hour, ev)
		}
	}
	if got := m.Deaths(); len(got) != maxDeaths || got[0] != (Death{At: 6 * time.Hour, Why: "code 1", Cause: errcode.UnexplainedExit}) {
		t.Errorf("%v", got)
	}
	seq := m.Worker()
	for _, ev := range []Event{Started{Seq: seq}, Assigned{Assignment: &storm.LocalAssignment{TopologyID: "b"}}, Exited{Seq: seq}, Gone{Seq: seq}} {
		if m.Step(0, ev); ev == (Gone{Seq: seq}) && len(m.Deaths()) > 0 {
			t.Errorf("%d deaths under another assignment", len(m.Deaths()))
		}
	}
}
