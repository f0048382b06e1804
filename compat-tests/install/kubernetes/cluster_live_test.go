// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file turns the errors of a kubetest.Cluster into failures of a test.

//testrun:divide

package kubernetes

import (
	"context"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/kubetest"
)

// megabytes is the size of all states of a test together.
const megabytes = 512

type cluster struct {
	*kubetest.Cluster

	t       *testing.T
	reports *kubetest.Reports
}

func newCluster(t *testing.T) *cluster {
	t.Helper()
	testbed.NeedRoot(t, "to run kubelets")
	testbed.JVMs(t, testbed.JVMBudget) // Its pods starve beside another cluster.
	testbed.NeedPart(t, "build/kubernetes", "make kubernetes")
	testbed.NeedPart(t, "build/debian", "make debian-root")
	testbed.NeedPart(t, "build/dist", "make test-dist")
	helmProgram(t)
	root, err := testbed.Root()
	testbed.Must(t, err)
	testbed.Input(filepath.Join(root, "scripts/kubernetes"))
	testbed.Input(filepath.Join(root, "internal/testbed/kubetest/testdata"))
	c := &cluster{t: t}
	c.Cluster, err = kubetest.Start(t.Context(), t.TempDir(), testbed.Gust(t), testbed.Need(t, harness.Jar))
	testbed.Must(t, err)
	t.Cleanup(func() { testbed.Must(t, c.Stop(t.Context())) })
	c.reports, err = c.Listen(t.Context())
	testbed.Must(t, err)
	t.Cleanup(func() { testbed.Must(t, c.reports.Close()) })
	return c
}

// must ends the test after an error, and shows the pods.
func (c *cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatalf("%v\n%s", err, c.Describe(context.WithoutCancel(c.t.Context())))
	}
}

func (c *cluster) run(script string) string {
	c.t.Helper()
	began := time.Now()
	out, err := c.Run(context.WithoutCancel(c.t.Context()), script)
	c.must(err)
	c.t.Logf("%.0f s: %.100s", time.Since(began).Seconds(), strings.TrimSpace(script))
	return out
}

// watchCopies fails the test if one of these Nimbuses gives up a copy of a state.
func (c *cluster) watchCopies(pods ...string) {
	breaches := c.WatchReplicaSafety(c.t.Context(), pods...)
	c.t.Cleanup(func() { testbed.Must(c.t, breaches()) })
}

// expectUnharmed expects that topologies go on with their whole state. gust is the command that runs gust in some pod.
func (c *cluster) expectUnharmed(after, gust string, topologies ...string) {
	c.t.Helper()
	for _, topology := range topologies {
		c.must(c.reports.AwaitFull(c.t.Context(), topology))
		pause, err := c.reports.GoOn(c.t.Context(), topology)
		c.t.Logf("the longest pause of %s during %s: %.2f s", topology, after, pause.Seconds())
		c.must(err)
		c.must(c.reports.CheckWhole(c.t.Context(), topology, gust))
	}
}
