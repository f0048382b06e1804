// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file updates a JAR with stateful bolts in place, rolls it back, and drains a machine under it.

package state

import (
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/internal/harness"
)

func TestAJarIsUpdatedAndRolledBackWithItsState(t *testing.T) {
	m := newMachinesWith(t, []string{"gust.update.healthy.secs: 2"}, "one", "two")
	jar, err := harness.Jar()
	if err != nil {
		t.Fatal(err)
	}
	submit := func(conf ...string) {
		m.storm(append([]string{"jar", "-c", "gust.topology.update=true", jar, keyedState}, m.args(append(conf, "topology.workers=1")...)...)...)
	}
	submit()
	m.acked(numbers / 6)
	submit("topology.acker.executors=3") // This shifts the task ids of all bolts.
	m.acked(numbers)
	m.replaysExplain(m.judge(func() { t.Log(m.gust("rollback", "keyed")) }))
	history := m.gust("history", "keyed")
	if t.Log(history, m.gust("events")); !strings.Contains(history, "3 (current)") || !strings.Contains(history, "topology.acker.executors") {
		t.Error("the history lacks the rollback, or what the update has changed")
	}
}

func TestAMachineOfAJarIsDrainedAndWiped(t *testing.T) {
	m := newMachines(t, "one", "two", "three")
	m.submit()
	m.acked(numbers / 6)
	name := m.busy()[0]
	id, err := m.site.SupervisorID(name)
	if err != nil {
		t.Fatal(err)
	}
	t.Log(m.gust("drain", id))
	m.lose(name)
	m.acked(numbers)
	m.replaysExplain(m.judge(m.killWorkers))
}
