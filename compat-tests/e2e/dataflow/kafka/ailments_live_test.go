// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file gives running dataflows real ailments, each of which must become a problem.

package kafka

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/monitor"
)

func TestAilmentsBecomeProblems(t *testing.T) {
	c, broker := start(t, false)
	c.Must(broker.CreateTopic(t.Context(), "out", 1))
	type ailment struct {
		name, kind, why string
		// input is written once the job runs.
		input []string
	}
	flow := func(name string) (f monitor.Flow) {
		c.Must(c.Ask(t.Context(), func(ctx context.Context, n *leader.Nimbus) (err error) {
			f, err = monitor.GetFlow.Ask(ctx, n.NimbusClient, monitor.Query{Name: name})
			return err
		}))
		return f
	}
	submit := func(name string) {
		c.Must(c.Submit(name, map[string]string{"BROKER": broker.Plain, "NAME": name, "AILMENT": name}))
	}
	// shown waits until all the ailments are problems, or until none is.
	shown := func(ailments []ailment, want bool) {
		left, began := slices.Clone(ailments), time.Now()
		c.AwaitEvery(500*time.Millisecond, fmt.Sprint("the problems of ", ailments), func() bool {
			left = slices.DeleteFunc(left, func(a ailment) bool {
				f := flow(a.name)
				found := slices.ContainsFunc(f.Problems, func(p monitor.Problem) bool { return p.Kind == a.kind && strings.Contains(p.Why, a.why) })
				if !want {
					return !found && f.Dataflow != nil && len(f.Dataflow.Replicas[0].Checkpoints) > 0
				}
				if found {
					t.Logf("%s is shown as %s after %v", a.name, a.kind, time.Since(began).Round(time.Second))
					if a.kind == "source-unreachable" && (f.Dataflow.Stages[0].Backlog != nil || f.Dataflow.Splits[0].Backlog != nil) {
						t.Errorf("%s has a backlog", a.name)
					}
				}
				return found
			})
			return len(left) == 0
		})
	}
	for _, round := range []struct {
		ailments    []ailment
		cause, cure func()
	}{
		{ailments: []ailment{
			{"panic", "errors", "boom", []string{"1"}},
			{"stuck", "checkpoints-stalled", "running", []string{"1"}},
			{"bad-record", "dataflow-halted", "offset 0", []string{"{"}},
			{"late", "errors", `split "late-0"`, []string{"5000", "6000", "1"}},
		}},
		{
			ailments: []ailment{{name: "silent-source", kind: "source-unreachable"}, {name: "silent-sink", kind: "errors", why: "connect to Kafka"}},
			cause:    func() { broker.Signal(syscall.SIGSTOP) }, cure: func() { broker.Signal(syscall.SIGCONT) },
		},
		{ailments: []ailment{{name: "dead-broker", kind: "source-unreachable"}}, cause: broker.Kill},
	} {
		for _, a := range round.ailments {
			c.Must(broker.CreateTopic(t.Context(), a.name, 1))
			submit(a.name)
		}
		shown(round.ailments, false)
		for _, a := range round.ailments {
			c.Must(broker.Produce(t.Context(), a.name, 0, a.input...))
		}
		if round.cause != nil {
			round.cause()
		}
		if shown(round.ailments, true); round.cure != nil {
			round.cure()
			shown(round.ailments[:1], false) // an error stays a problem for ten minutes
		}
		for _, a := range round.ailments {
			c.Must(c.KillTopology(t.Context(), a.name))
		}
	}
	submit("no-broker")
	shown([]ailment{{name: "no-broker", kind: "errors", why: "connect to Kafka"}}, true)
}
