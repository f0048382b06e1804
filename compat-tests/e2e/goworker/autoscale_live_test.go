// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file lets Nimbus scale bolts on Go workers.

package goworker

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/monitor"
)

// awaitScaling waits until the advice on the only bolt meets a condition.
func (r *rig) awaitScaling(what string, holds func(monitor.Scaling) bool) {
	r.t.Helper()
	explain := func() string {
		events, _ := r.gust("events")
		state, _ := r.gust("topology", name)
		return events + state
	}
	testbed.Poll{Limit: 2 * patience, Every: 500 * time.Millisecond, Explain: explain}.Until(r.t, what, func() bool {
		var f monitor.Flow
		text, err := r.gust("topology", name, "--json")
		return err == nil && json.Unmarshal([]byte(text), &f) == nil && len(f.Scaling) == 1 && holds(f.Scaling[0])
	})
}

func TestAutoscalingFollowsTheLoad(t *testing.T) {
	program := buildProgram(t, "surge")
	r, site := newSiteRig(t)
	offer := func(rate string) { testbed.Must(t, os.WriteFile(filepath.Join(r.out, "rate"), []byte(rate), 0o600)) }
	offer("200")
	r.expect(true, "", r.submitArgs(program, "-c", "topology.workers=1")...)
	r.awaitScaling("advice while it is off", func(s monitor.Scaling) bool { return s.Executors == 1 && s.Advised == 3 && s.Bounds == nil })
	r.expect(true, "ADVISED", "topology", name)
	r.expect(true, "default  number=", "tap", name, "numbers")
	r.expect(false, `tap the stream "default" of "numbers"`, "tap", name, "lookup")
	r.expect(false, "it is a spout", "autoscale", name, "numbers", "--max", "4")
	r.expect(false, "must be in order", "autoscale", name, "lookup", "--min", "5", "--max", "4")
	r.expect(true, "1 to 12 executors", "autoscale", name, "lookup", "--max", "12", "--window", "3s")
	r.awaitScaling("the bolt to keep up", func(s monitor.Scaling) bool { return s.Executors >= 3 && s.Advised > 0 && s.Busy < 0.85 })
	r.expect(true, "lookup goes from 1 to 3 executors by an update", "events")
	r.expect(true, "autoscaling", "history", name)
	r.expect(false, "no earlier version that differs", "rollback", name)

	testbed.Must(t, site.Kill(gustcluster.Nimbus))
	offer("30")
	testbed.Must(t, site.StartDaemon(t.Context(), gustcluster.Nimbus))
	r.awaitScaling("the new leader to shrink it", func(s monitor.Scaling) bool { return s.Executors == 1 && s.Bounds != nil && s.Advised > 0 })
	r.expect(true, "to 1 executors by a rebalance", "events")

	offer("0")
	r.expect(true, "", "storm", "deactivate", name)
	r.expect(true, "the topology is inactive", "tap", name, "numbers", "--wait", "200ms")
	r.expect(true, "2 to 12 executors", "autoscale", name, "lookup", "--min", "2")
	r.expect(true, "", "storm", "activate", name)
	r.awaitScaling("an idle bolt to get its minimum", func(s monitor.Scaling) bool { return s.Executors == 2 })

	r.expect(true, "", "storm", "kill", name, "-w", "0")
	r.await("the name to be free", func() bool {
		text, _ := r.gust("storm", "list")
		return !strings.Contains(text, name)
	})
	r.expect(true, "", r.submitArgs(program)...)
	r.awaitScaling("a new topology without the old bounds", func(s monitor.Scaling) bool { return s.Bounds == nil })
}
