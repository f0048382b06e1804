// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file takes field state through the operations and faults that keyed state survives.

package state

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestFieldsOnSeveralMachines(t *testing.T) {
	names := []string{"one", "two", "three"}
	m := newMachines(t, names...)
	m.main = plainFields
	// The timeout is beyond the test's limit, so only early replay brings back the tuples that a fault loses.
	m.submit("compat.pause.ms=5", "topology.message.timeout.secs=3600")
	m.acked(numbers / 12)
	busy := m.busy()
	free := slices.DeleteFunc(names, func(name string) bool { return slices.Contains(busy, name) })[0]
	noFault(t, <-m.move("amounts", free))
	m.pause(200)
	m.lose(free)
	m.acked(numbers)
	final := m.judge(m.killWorkers)
	m.replaysExplain(final)
	if got := m.gust("state", "get", "keyed", "key7", "--component", "amounts"); !strings.Contains(got, strconv.Itoa(final.amounts["key7"])) {
		t.Errorf("the amount is %d, and gust state get prints %q", final.amounts["key7"], got)
	}
	exports := t.TempDir()
	m.gust("state", "export", "keyed", exports)
	noFault(t, m.site.Crash())

	next := newMachines(t, "one", "two")
	next.main, next.out = plainFields, m.out
	next.gust("state", "import", "keyed", exports)
	next.gust("state", "rescale", "keyed", "amounts=2", "--trust-keys")
	next.amountTasks = 2
	if diff := cmp.Diff(final, next.judge(func() { next.submit("compat.amounts=2") }), cmp.AllowUnexported(kept{})); diff != "" {
		t.Errorf("the imported and rescaled state differs: %s", diff)
	}
}

func TestFieldsSurviveKills(t *testing.T) {
	boltsOn(t, gustcluster.NewDev(t, "gust.worker.cds.enabled: false")).fieldsSurviveKills()
}

func TestFieldsOfAUser(t *testing.T) { javaWorkersOfAUser(t, plainFields) }

func TestFieldsOnOlderStorm(t *testing.T) {
	for _, release := range []string{"2.2.1", "2.4.0", "2.6.4"} {
		t.Run(release, func(t *testing.T) {
			testbed.UseOlderStorm(t, release)
			boltsOn(t, gustcluster.NewDev(t, "gust.worker.cds.enabled: false")).fieldsSurviveKills()
		})
	}
}
