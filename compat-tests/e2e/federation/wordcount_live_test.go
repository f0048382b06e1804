// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs a word count over three sites.

package federation

import (
	"context"
	"path/filepath"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/leader"
)

// The workers are Storm's own, without the fast path.
func TestWordCountOverThreeSites(t *testing.T) {
	gustcluster.Need(t, testbed.JVMBudget) // Busy sites beside other clusters would miss each other's heartbeats.
	all := start(t, `gust.topology.sites: {"*": [eu, us], count: asia}`, "eu", "us", "asia")
	eu, us, asia, ctx, out := all[0], all[1], all[2], t.Context(), books(t.TempDir())

	t.Log("spouts open and trees complete while the far site has never been there")
	asia.Daemon(gustcluster.Gateway).Kill()
	testbed.Must(t, eu.JavaSubmit(ctx, "org.gust.compat.WordCount", "words", string(out), "compat.rows=1000000", "compat.pause.ms=1", "topology.acker.executors=2",
		"topology.message.timeout.secs=15", "gust.worker.java.fast=false"))
	out.acked(t)

	t.Log("the buffer fills until it holds the spout back")
	state, err := eu.State(ctx)
	testbed.Must(t, err)
	defer state.Close()
	sent, reported := int64(-1), int64(0)
	poll().Check(t, "two reports of a full buffer with no tuple between them", func() (bool, error) {
		r, err := sitestore.New(state).Report(ctx)
		if len(r.Flows) == 0 || !r.Flows[0].Blocked || r.Time == reported {
			return false, err
		}
		still := r.Flows[0].Sent == sent && r.Flows[0].Dropped == 0
		sent, reported = r.Flows[0].Sent, r.Time
		return still, err
	})

	t.Log("what waits outlives its gateway, which needs no Nimbus")
	us.Daemon(gustcluster.Nimbus).Kill()
	us.Daemon(gustcluster.Gateway).Kill()
	testbed.Must(t, us.StartDaemon(ctx, gustcluster.Gateway), asia.StartDaemon(ctx, gustcluster.Gateway))
	out.acked(t)
	out.counted(t)
	testbed.Must(t, us.StartDaemon(ctx, gustcluster.Nimbus))

	t.Log("the far gateway dies, then the far worker")
	asia.Daemon(gustcluster.Gateway).Kill()
	testbed.Must(t, asia.StartDaemon(ctx, gustcluster.Gateway))
	out.counted(t)
	workers, err := asia.Workers()
	testbed.Must(t, err)
	if len(workers) != 1 {
		t.Fatalf("workers of asia: %v", workers)
	}
	testbed.Must(t, workers[0].Kill())
	out.acked(t)
	out.counted(t) // not only below: a stock worker that starts into an inactive topology prepares no bolt
	testbed.Must(t, eu.Ask(ctx, func(ctx context.Context, n *leader.Nimbus) error { return n.Deactivate(ctx, "eu/words") }))
	out.counted(t)

	t.Log("a kill reaches all sites")
	testbed.Must(t, eu.KillTopology(ctx, "words"))
	for _, s := range all {
		poll().Check(t, "no worker and no buffer", func() (bool, error) {
			workers, err := s.Workers()
			buffers, _ := filepath.Glob(filepath.Join(s.LocalDir(gustcluster.Gateway), "gateway", "words*"))
			return len(workers)+len(buffers) == 0, err
		})
	}
}
