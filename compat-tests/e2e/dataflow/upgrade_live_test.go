// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file submits new builds of a job, and submits a job where it cannot run.

package dataflow

import (
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/compat-tests/e2e/dataflow/rig"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/releasedapi"
)

// awaitLabel waits until some supervisor reports that an operator has a checkpoint, or until none does.
func (j *job) awaitLabel(operator string, there bool) {
	j.t.Helper()
	states := j.States()
	j.Await("the inventories to agree on "+operator, func() bool {
		reports, err := states.Inventories(j.t.Context())
		j.Must(err)
		for _, report := range reports {
			if slices.ContainsFunc(report.Components, func(c statestore.StateComponent) bool { return c.Component == operator && c.Label != "" }) {
				return there
			}
		}
		return !there
	})
}

func expectRefusal(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Fatalf("want a refusal with %q, got: %v", want, err)
	}
}

func TestUpgrade(t *testing.T) {
	j := submit(t, threeMachines(t, false), "sums", "with-extra")
	j.awaitLabel("extra", true)
	j.Kill(j.name)
	expectRefusal(t, j.submit(""), `operator "extra" has state and is missing`)
	expectRefusal(t, j.submit("retyped-extra"), `the state of operator "extra" has the type`)
	expectRefusal(t, j.submit("more-groups"), `operator "extra" had 4 tasks and now has 5`)
	expectRefusal(t, j.submit("with-extra", "-c", `gust.topology.sites={"short":"elsewhere"}`), "cannot span sites")
	expectRefusal(t, j.submit("with-extra", "-c", "gust.topology.worker.engine=java"), "only on workers of its own program")

	j.Must(j.submit("replaced-extra", "-c", "topology.workers=3"))
	j.progress()
	j.awaitLabel("extra", false)
	j.Must(j.StopAt("after-state-prepare").Kill()) // the next build may find a checkpoint that is not decided
	j.Kill(j.name)
	j.Must(j.submit("replaced-extra", "-c", "topology.workers=1"))
	j.progress()
	j.expectExact()
}

func TestClustersWithoutDataflowsRefuse(t *testing.T) {
	oldest := releasedapi.Binary(t, releasedapi.First)
	for want, o := range map[string]gustcluster.Options{
		"a release of gust that has no dataflows": {Binary: oldest, Home: testbed.Storm2Home(t)},
		"this cluster runs Apache Storm":          {Stock: map[string]bool{gustcluster.Nimbus: true}},
	} {
		t.Run(want, func(t *testing.T) {
			o.Dir = t.TempDir()
			s := gustcluster.Prepare(t, o)
			t.Cleanup(func() { _ = s.Stop() }) // it has no workers
			if err := s.Start(t.Context()); err != nil {
				t.Fatal(err)
			}
			expectRefusal(t, rig.Submit(t.Context(), s, "sums", nil), want)
		})
	}
}
