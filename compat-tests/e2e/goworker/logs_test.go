// SPDX-License-Identifier: Apache-2.0

// This file looks for data points and sampled tuples where a Java worker would have put them.

package goworker

import (
	"context"
	"os"
	"regexp"
	"slices"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/leader"
)

// TestMetricsAndEvents has two workers, so that both kinds of lines cross the wire too.
func TestMetricsAndEvents(t *testing.T) {
	r, _ := newRig(t)
	id := r.submit(map[string]any{
		"topology.workers": 2, "topology.eventlogger.executors": 1, "topology.disable.loadaware.messaging": true,
		"topology.enable.v2.metrics.tick": true, "topology.v2.metrics.tick.interval.seconds": 1,
		"topology.metrics.consumer.register": []any{map[string]any{"class": "org.apache.storm.metric.LoggingMetricsConsumer", "parallelism.hint": 1}},
	})
	name := r.info(id).Name
	testbed.Must(t, r.ask(func(ctx context.Context, n *leader.Nimbus) error { return n.Debug(ctx, name, "", true, 10) }))
	for file, line := range map[string]*regexp.Regexp{
		"worker.log.metrics": regexp.MustCompile(`(\d+):split\s+__execute-count\S*\s+[1-9]`),
		"events.log":         regexp.MustCompile(`,split,(\d+),,\[\w+`),
	} {
		r.await("both tasks of split in "+file, func() bool {
			return slices.ContainsFunc(r.artifacts(id, "*", file), func(path string) bool {
				text, err := os.ReadFile(path)
				testbed.Must(t, err)
				tasks := map[string]bool{}
				for _, match := range line.FindAllSubmatch(text, -1) {
					tasks[string(match[1])] = true
				}
				return len(tasks) == 2
			})
		})
	}
}
