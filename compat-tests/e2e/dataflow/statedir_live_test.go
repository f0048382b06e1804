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

func TestAJobHaltsWithoutItsStateDirectory(t *testing.T) {
	j := submit(t, rig.Start(t, rig.Options{Supervisors: []string{"one"}}), "sums", "")
	j.progress()
	j.RebootWith("one", func(dir string) error { return os.Rename(dir, dir+".saved") })
	j.Await("the job to halt, and to name the remedy", func() bool {
		var overview monitor.Overview
		_ = j.Ask(t.Context(), func(ctx context.Context, nimbus *leader.Nimbus) (err error) { // The next poll asks again.
			overview, err = monitor.GetOverview.Ask(ctx, nimbus.NimbusClient, monitor.Query{})
			return err
		})
		return slices.ContainsFunc(overview.Problems, func(p monitor.Problem) bool {
			return p.Kind == "dataflow-halted" && strings.Contains(p.Why, "gust state rm --lost")
		})
	})
	j.RebootWith("one", func(dir string) error { return errors.Join(os.RemoveAll(dir), os.Rename(dir+".saved", dir)) })
	j.progress()
	j.expectExact()
}
