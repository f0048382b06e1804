// SPDX-License-Identifier: Apache-2.0

package nimbus_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/move"
)

func TestMoveWaitsForItsTarget(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{})
	source := site.Supervisor(t, "source", 6700)
	id := nimbustest.Submit(t, site.Client(t), "wc", config.Conf{config.TopologyWorkers: int64(1)}, nimbustest.WordCount(1, 1, 1))
	nimbustest.Until(t, "the topology runs", func() bool { return source.Executors(id) > 0 })
	target := site.Supervisor(t, "target", 6701)
	target.Stop()
	target.MaxFrame = 1 << 20 // this marks it as a gust supervisor
	target.Restart(t)
	answer := func(refusal string) func(cluster.PendingMigration) {
		return func(a cluster.PendingMigration) {
			if err := site.State.AnswerMove(t.Context(), cluster.MoveAnswer{ID: a.ID, Refusal: refusal}); err != nil {
				t.Fatal(err)
			}
		}
	}
	restart := func(cluster.PendingMigration) {
		site.CrashNimbus()
		site.StartNimbus(t, nil)
	}
	var rival string
	submitMeanwhile := func(a cluster.PendingMigration) {
		c := site.Client(t)
		rival = nimbustest.Submit(t, c, "rival", config.Conf{config.TopologyWorkers: int64(1)}, nimbustest.WordCount(1, 1, 1))
		nimbustest.Until(t, "the rival waits for a slot", func() bool {
			summary, err := c.GetTopologySummary(t.Context(), rival)
			return err == nil && strings.Contains(summary.GetSchedStatus(), "no free slot")
		})
		answer("")(a)
	}
	restart(cluster.PendingMigration{}) // so that it has read the target's newest entry
	for _, c := range []struct {
		then func(cluster.PendingMigration)
		kind cluster.EventKind
		why  string
	}{
		{answer("no files"), cluster.MoveGivenUp, "no files"},
		{restart, cluster.MoveGivenUp, "the nimbus that announced it"},
		{submitMeanwhile, cluster.ExecutorsMoved, "operator"},
	} {
		client, ended := site.Client(t), make(chan error, 1)
		go func() {
			_, err := move.Ask(t.Context(), client, move.Request{Topology: "wc", Component: "count", To: "target"})
			ended <- err
		}()
		var a cluster.PendingMigration
		announced := func() bool {
			var err error
			if a, err = site.State.PendingMigration(t.Context()); err != nil {
				t.Fatal(err)
			}
			return a.ID != ""
		}
		nimbustest.Until(t, "the move is announced", announced)
		if a.Worker == nil || len(a.Worker.Executors) != source.Executors(id) || a.Worker.Resources == nil || target.Executors(id) > 0 {
			t.Fatalf("announced %+v, the target has %d executors", a, target.Executors(id))
		}
		c.then(a)
		if err := <-ended; (err == nil) != (c.kind == cluster.ExecutorsMoved) {
			t.Fatalf("%s: %v", c.why, err)
		}
		nimbustest.Until(t, "an event says "+c.why, func() bool {
			events, err := site.State.Events(t.Context())
			return err == nil && !announced() && slices.ContainsFunc(events, func(e cluster.Event) bool { return e.Kind == c.kind && strings.Contains(e.Why, c.why) })
		})
	}
	nimbustest.Until(t, "the target has the work", func() bool { return target.Executors(id) > 0 })
	nimbustest.Until(t, "the rival has the old slot", func() bool { return source.Executors(rival) > 0 })
}

// TestAMoveKeepsItsTargetThroughARecovery loses another worker of the same topology during a move, and then submits a rival.
func TestAMoveKeepsItsTargetThroughARecovery(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{})
	one := config.Conf{config.TopologyWorkers: int64(1)}
	source := site.Supervisor(t, "source", 6700)
	id := nimbustest.Submit(t, site.Client(t), "wc", config.Conf{config.TopologyWorkers: int64(2)}, nimbustest.WordCount(1, 1, 1))
	doomed := site.Supervisor(t, "doomed", 6700)
	nimbustest.Until(t, "the topology runs", func() bool { return source.Executors(id) > 0 && doomed.Executors(id) > 0 })
	target := site.Supervisor(t, "target", 6701)
	target.Stop()
	target.MaxFrame = 1 << 20 // this marks it as a gust supervisor
	target.Restart(t)
	site.CrashNimbus()
	site.StartNimbus(t, nil)
	a, err := site.State.Assignment(t.Context(), id)
	if err != nil {
		t.Fatal(err)
	}
	r := move.Request{Topology: "wc", To: "target"}
	for e, at := range a.ExecutorNodePort {
		if at.Node == "source" {
			r.Task = int32(e[0])
		}
	}
	client, ended := site.Client(t), make(chan error, 1)
	go func() { ended <- errorOf(move.Ask(t.Context(), client, r)) }()
	var announced cluster.PendingMigration
	nimbustest.Until(t, "the move is announced", func() bool {
		announced, _ = site.State.PendingMigration(t.Context()) // it is read again
		return announced.ID != ""
	})
	spare := site.Supervisor(t, "zspare", 6700)
	doomed.Stop()
	nimbustest.Until(t, "the dead executors have the spare slot", func() bool { return spare.Executors(id) > 0 })
	c := site.Client(t)
	rival := nimbustest.Submit(t, c, "rival", one, nimbustest.WordCount(1, 1, 1))
	nimbustest.Until(t, "the rival waits for a slot", func() bool {
		summary, err := c.GetTopologySummary(t.Context(), rival)
		return err == nil && strings.Contains(summary.GetSchedStatus(), "no free slot")
	})
	if err := errors.Join(site.State.AnswerMove(t.Context(), cluster.MoveAnswer{ID: announced.ID}), <-ended); err != nil {
		t.Fatal(err)
	}
}
