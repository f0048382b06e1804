// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file holds rates and problems against stock Java workers, with the default heartbeats and sampling.

package monitoring

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/monitor"
)

// flow is a topology as the REST API has it.
type flow struct{ monitor.Flow }

func (f *flow) component(id string) monitor.Component {
	return f.Components[slices.IndexFunc(f.Components, func(c monitor.Component) bool { return c.ID == id })]
}

func (f *flow) edgeTo(id string) monitor.Edge {
	return f.Edges[slices.IndexFunc(f.Edges, func(e monitor.Edge) bool { return e.To == id })]
}

// has says whether there is a problem of a kind and a component in whose severity, what and why all words are.
func (f *flow) has(kind, component string, words ...string) bool {
	return slices.ContainsFunc(f.Problems, func(p monitor.Problem) bool {
		text := fmt.Sprintln(p.Severity, p.What, p.Why)
		return p.Kind == kind && p.Component == component && !slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(text, w) })
	})
}

func about(got, want float64) bool { return want > 0 && math.Abs(got-want) < want/5 }

func awaitFlow(t *testing.T, s *gustcluster.Site, name, what string, holds func(*flow) bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
	defer cancel()
	id, err := s.TopologyID(ctx, name)
	testbed.Must(t, err)
	var text string
	if err := testbed.Await(ctx, what, 500*time.Millisecond, func() (bool, error) {
		var f flow
		_, text = get(t, fmt.Sprintf("http://127.0.0.1:%d/api/v1/topology/%s/flow", s.UIPort, id))
		err := json.Unmarshal([]byte(text), &f)
		return len(f.Components) > 0 && holds(&f), err
	}); err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
}

func TestJavaWorkersThatAil(t *testing.T) {
	ctx := t.Context()
	more := []string{gustcluster.StormWorkers, "gust.worker.cds.enabled: false"}
	s := gustcluster.Prepare(t, gustcluster.Options{Dir: t.TempDir(), Dev: true, Slots: 3, More: more})
	testbed.Must(t, s.Start(ctx), s.JavaSubmit(ctx, "org.gust.compat.Ailing", "ailing", t.TempDir(), "topology.workers=2", "topology.max.spout.pending=500"))
	id, err := s.TopologyID(ctx, "ailing")
	testbed.Must(t, err)
	await := func(what string, holds func(*flow) bool) {
		t.Helper()
		awaitFlow(t, s, "ailing", what, holds)
	}
	await("rates that add up", func(f *flow) bool {
		steady, in, out := f.component("steady"), f.edgeTo("picky"), f.edgeTo("sink")
		return about(in.Rate, steady.Emitted) && about(in.Failed, in.Rate/4) && about(out.Rate, in.Rate*3/4) && out.Grouping == "global" &&
			about(steady.Acked, out.Rate) && about(steady.Failed, in.Failed) && steady.Emitted < 600
	})
	await("failures and their error", func(f *flow) bool {
		return f.has("failing", "steady", `failed by "picky"`) && f.has("errors", "picky", "IllegalArgumentException: not this one")
	})
	await("a slow bolt, and a busy one that keeps up", func(f *flow) bool {
		slow, busy := f.component("slow"), f.component("busy")
		return slow.Latency >= 5 && about(slow.Capacity, 1) && f.edgeTo("slow").BackPressure && f.has("overloaded", "slow") &&
			busy.Capacity >= 0.9 && !busy.BackPressure && !f.has("overloaded", "busy") && !f.component("sink").BackPressure
	})
	await("skew, which explains an overload", func(f *flow) bool {
		return f.has("skew", "lopsided") && !f.has("overloaded", "lopsided") && !f.has("worker-restarting", "") && !f.has("worker-dead", "")
	})

	workers, err := s.WorkersOf(id)
	testbed.Must(t, err)
	testbed.Must(t, workers[0].Kill())
	await("a restart with its reason, and all executors back", func(f *flow) bool {
		young := slices.ContainsFunc(f.Slots, func(s monitor.Slot) bool { return s.Uptime > 5 && s.Uptime < 60 })
		return f.has("worker-restarting", "", "warning", strconv.Itoa(workers[0].Port), "1 restart ", "signal killed") && young && !f.has("worker-dead", "") &&
			!slices.ContainsFunc(f.Components, func(c monitor.Component) bool { return c.Silent > 0 })
	})

	// One JVM ends before it has loaded a class, the other when its executors start. Neither ever tells statistics.
	testbed.Must(t, s.Resubmit(ctx, id, "stillborn", map[string]any{"topology.worker.childopts": "-XX:+NoSuchOption"}))
	awaitFlow(t, s, "stillborn", "deaths before any heartbeat", func(f *flow) bool {
		return f.has("worker-restarting", "", "critical", "keeps restarting", "exited with code 1")
	})
	testbed.Must(t, s.Resubmit(ctx, id, "crashing", map[string]any{"compat.crash": true}), s.KillTopology(ctx, "ailing"), s.KillTopology(ctx, "stillborn"))
	awaitFlow(t, s, "crashing", "a crash loop with its error", func(f *flow) bool {
		return f.has("worker-restarting", "", "critical", "keeps restarting", "exited with code") &&
			slices.ContainsFunc(f.Problems, func(p monitor.Problem) bool { return strings.Contains(p.Why, "cannot start") })
	})
}
