// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file lets Nimbus give a stateful bolt more tasks.

package state

import (
	"strconv"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/internal/harness"
)

func TestAutoscalingBeyondTheTasksKeepsTheState(t *testing.T) {
	jar, err := harness.Jar()
	if err != nil {
		t.Fatal(err)
	}
	m := newMachinesWith(t, []string{"gust.update.healthy.secs: 1", "executor.metrics.frequency.secs: 1"}, "one", "two")
	m.storm("jar", jar, "org.gust.compat.Updated", "counted", m.out, "compat.pause.ms=5", "topology.workers=1")
	const before = 300
	m.acked(before)
	if sample := m.gust("tap", "counted", "numbers"); !strings.Contains(sample, "number=") {
		t.Errorf("the sample is %s", sample)
	}
	m.gust("autoscale", "counted", "counts", "--min", "3", "--max", "6", "--window", "3s")
	var counts map[string]string
	m.await("six tasks", func() bool {
		id, err := m.site.TopologyID(m.ctx, "counted")
		var begun int
		counts, begun = m.book().Counts("counts", id)
		return err == nil && begun == 6
	})
	for n := range max(before, len(counts)) {
		if count := counts[strconv.Itoa(n)]; count != "1" {
			t.Fatalf("the new tasks have %d numbers, and have counted %d %q times", len(counts), n, count)
		}
	}
	m.acked(len(counts) + before)
	if events := m.gust("events"); !strings.Contains(events, "counts goes from 2 to 3 executors by an update") {
		t.Errorf("the events are %s", events)
	}
}
