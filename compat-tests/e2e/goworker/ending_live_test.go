// SPDX-License-Identifier: Apache-2.0

//go:build live

package goworker

import "testing"

func TestAChildGetsItsSupervisorsTimeToEnd(t *testing.T) {
	const key = "supervisor.worker.shutdown.sleep.secs"
	a := newAiling(t, key+": 40")
	a.submitBolt("lingering.py", nil, map[string]any{key: 1})
	a.goesOn()
	a.killTopology()
	if got := a.notes("ended"); got != "1" {
		t.Errorf("the child noted %q at its end, want the topology's own value", got)
	}
}
