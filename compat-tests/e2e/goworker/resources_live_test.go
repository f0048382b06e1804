// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs Go workers with keyed state under the resource-aware scheduler.

package goworker

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestKeyedStateFollowsTheResourceAwareScheduler(t *testing.T) {
	program := buildProgram(t, "counting")
	r, _ := newSiteRig(t, "storm.scheduler: org.apache.storm.scheduler.resource.ResourceAwareScheduler")
	r.submitCounting(program)
	r.goesOn()
	r.move("linked")
	r.goesOn()
	request := func(cpu float64) error {
		return r.ask(func(ctx context.Context, n *leader.Nimbus) error {
			each := map[string]float64{"cpu.pcore.percent": cpu}
			return n.Rebalance(ctx, name, &storm.RebalanceOptions{
				WaitSecs: new(int32), TopologyResourcesOverrides: map[string]map[string]float64{"linked": each, "shell": each},
			})
		})
	}
	if err := request(500); err == nil || !strings.Contains(err.Error(), "Not enough resources") {
		t.Fatalf("a request beyond the supervisors' four cores: %v", err)
	}
	acked, before := r.count("ack"), r.workers()
	testbed.Must(t, request(300)) // The two bolts no longer fit on one supervisor.
	r.await("each bolt in a new worker of its own", func() bool {
		linked, _ := r.counted("linked")
		shell, _ := r.counted("shell")
		return linked != shell && !slices.Contains(before, linked) && !slices.Contains(before, shell)
	})
	for _, bolt := range []string{"linked", "shell"} {
		if _, n := r.counted(bolt); n < acked {
			t.Errorf("the state of %s counts %d, but %d tuples were acked\n%s", bolt, n, acked, r.logs())
		}
	}
	r.goesOn()
}
