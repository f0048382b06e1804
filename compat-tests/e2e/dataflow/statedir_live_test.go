// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file takes the state directory away from the only supervisor of a job.

package dataflow

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/e2e/dataflow/rig"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/monitor"
)

// hasProblem reports whether Nimbus shows a problem of a kind whose cause has a text.
func (j *job) hasProblem(kind, why string) bool {
	var overview monitor.Overview
	_ = j.Ask(j.t.Context(), func(ctx context.Context, nimbus *leader.Nimbus) (err error) { // The caller asks again.
		overview, err = monitor.GetOverview.Ask(ctx, nimbus.NimbusClient, monitor.Query{})
		return err
	})
	return slices.ContainsFunc(overview.Problems, func(p monitor.Problem) bool { return p.Kind == kind && strings.Contains(p.Why, why) })
}

func (j *job) awaitProblem(kind, why string) {
	j.t.Helper()
	j.Await("the problem "+kind, func() bool { return j.hasProblem(kind, why) })
}

func TestAJobHaltsWithoutItsStateDirectory(t *testing.T) {
	j := submit(t, rig.Start(t, rig.Options{Supervisors: []string{"one"}}), "sums", "")
	j.progress()
	j.RebootWith("one", func(dir string) error { return os.Rename(dir, dir+".saved") })
	j.awaitProblem("dataflow-halted", "gust state rm --lost")
	j.RebootWith("one", func(dir string) error { return errors.Join(os.RemoveAll(dir), os.Rename(dir+".saved", dir)) })
	j.progress()
	j.expectExact()
}
