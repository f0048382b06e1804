// SPDX-License-Identifier: Apache-2.0

//go:build live

package scheduler

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

// resourceCluster has one supervisor with room for two of the test's topologies.
type resourceCluster struct {
	*gustcluster.Site
	t *testing.T
}

func (c resourceCluster) must(errs ...error) {
	c.t.Helper()
	if err := errors.Join(errs...); err != nil {
		c.t.Fatal(err)
	}
}

// submit adds a word count whose executors each request 20 MB of heap, and whose acker requests most of a core.
func (c resourceCluster) submit(name string, priority int) {
	c.t.Helper()
	_, err := harness.Submit(c.t.Context(), c.Dir, harness.Submission{Main: "org.gust.compat.WordCount", Args: []string{
		name, filepath.Join(c.Dir, "out"), "topology.workers=1", "topology.acker.executors=1", fmt.Sprint("topology.priority=", priority),
	}})
	c.must(err)
}

// await waits until the statuses of the topologies begin as given and that many workers run, with other pids than not.
func (c resourceCluster) await(workers int, statuses map[string]string, not ...int) (pids []int, summaries []*storm.TopologySummary) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), 3*time.Minute)
	defer cancel()
	err := testbed.Await(ctx, fmt.Sprint(workers, " workers and ", statuses), 50*time.Millisecond, func() (bool, error) {
		client, err := rpc.Dial(ctx, fmt.Sprint("localhost:", c.NimbusPort), rpc.ClientConfig{CallTimeout: time.Minute})
		if err != nil {
			return false, err
		}
		defer func() { _ = client.Close() }()
		answer, refusal := storm.NewNimbusClient(client).GetTopologySummaries(ctx) // Nimbus refuses this until it leads.
		if refusal != nil {
			return false, nil
		}
		summaries = answer
		pids, err = c.JavaWorkers()
		return len(pids) == workers && !slices.Equal(pids, not) && len(summaries) == len(statuses) && !slices.ContainsFunc(summaries, func(s *storm.TopologySummary) bool {
			return !strings.HasPrefix(s.GetSchedStatus(), statuses[s.Name])
		}), err
	})
	if err != nil {
		for _, s := range summaries {
			c.t.Logf("%s has %d workers: %s", s.Name, s.NumWorkers, s.GetSchedStatus())
		}
		c.t.Fatalf("%v; the workers were %v, and are %v", err, not, pids)
	}
	return pids, summaries
}

// TestResourceAwareTakeover replaces the Nimbus of a stock cluster, has gust place and evict real workers, and hands the cluster back.
func TestResourceAwareTakeover(t *testing.T) {
	stock := gustcluster.NewStock(t, "storm.scheduler: org.apache.storm.scheduler.resource.ResourceAwareScheduler",
		"supervisor.cpu.capacity: 200.0", "supervisor.resources.map: {gpu.count: 1}", "topology.component.cpu.pcore.percent: 1.0",
		"topology.acker.cpu.pcore.percent: 80.0", "topology.component.resources.onheap.memory.mb: 20.0",
		`topology.worker.childopts: "-Xmx%HEAP-MEM%m"`)
	c := resourceCluster{stock, t}
	t.Cleanup(func() { c.must(c.Stop()) })
	c.must(c.Start(t.Context()))
	const placed = "Running - Fully Scheduled by DefaultResourceAwareStrategy"

	c.submit("first", 10)
	first, _ := c.await(1, map[string]string{"first": placed})
	c.must(c.Swap(t.Context(), gustcluster.Nimbus))
	c.await(1, map[string]string{"first": "Fully Scheduled"})

	c.submit("minor", 20)
	both, summaries := c.await(2, map[string]string{"first": "Fully Scheduled", "minor": placed})
	heap := fmt.Sprintf("-Xmx%dm", 20*summaries[0].NumExecutors)
	for _, pid := range both {
		if !slices.Contains(testbed.Argv(pid), heap) {
			t.Errorf("a worker lacks %s: %v", heap, testbed.Argv(pid))
		}
	}
	// Storm's supervisor would not end an evicted worker that has not written its pid yet.
	testbed.Poll{Limit: 3 * time.Minute}.Check(t, "a heartbeat of the worker to be evicted", func() (bool, error) {
		workers, err := c.WorkersOf(summaries[slices.IndexFunc(summaries, func(s *storm.TopologySummary) bool { return s.Name == "minor" })].ID)
		if len(workers) == 0 {
			return false, err
		}
		return workers[0].Beats()
	})

	c.submit("major", 0)
	statuses := map[string]string{"first": "Fully Scheduled", "minor": "Not enough resources to schedule", "major": placed}
	after, _ := c.await(2, statuses, both...)
	c.must(c.Swap(t.Context(), gustcluster.Nimbus))
	statuses["major"] = "Fully Scheduled"
	if last, _ := c.await(2, statuses); !slices.Equal(last, after) || !slices.Contains(last, first[0]) {
		t.Errorf("the workers were %v, %v and %v, and are now %v", first, both, after, last)
	}
}
