// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file tests the preparation for the next version of a topology.

import (
	"testing"

	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/thrift/storm"
)

// During a trial, Nimbus has the previous version prepared. A manual rollback has another id, and may overtake the withdrawal of that.
func TestAPortPreparesForTheLatestVersionOfATopology(t *testing.T) {
	t.Parallel()
	site := newSite(t, 1, nil)
	sup, _ := site.start(patient)
	ask := func(id string, workers map[int]*storm.LocalAssignment) update.Readiness {
		answer, err := sup.prepareUpdate(t.Context(), update.Preparation{Topology: id, Workers: workers})
		site.ok(err)
		return answer
	}
	fetches := func(id string) bool {
		worker := &storm.LocalAssignment{TopologyID: id, Owner: new("somebody"), Executors: []*storm.ExecutorInfo{{TaskStart: 1, TaskEnd: 1}}}
		return ask(id, map[int]*storm.LocalAssignment{site.plan.Ports[0]: worker}).Fetching
	}
	const fallback = "words-2-1"
	const rollback = "words-3-1"
	site.Nimbus.submit(fallback, nil)
	site.until("the files of the fallback", func() bool { return !fetches(fallback) })
	if fetches("other-4-1") {
		t.Error("another topology has taken the port")
	}
	if !fetches(rollback) {
		t.Fatal("the port is ready for a version whose files it cannot have")
	}
	ask(fallback, nil)
	site.Nimbus.submit(rollback, nil)
	site.until("the files of the rollback", func() bool { return !fetches(rollback) })
	if !fileExists(site.layout().Topology(rollback)) {
		t.Error("the files of the rollback are missing")
	}
}
