// SPDX-License-Identifier: Apache-2.0

package dataflow_test

// This file tests what the summary of a local run says about its end.

import (
	"context"
	"io"
	"strings"
	"testing"

	"github.com/gust-stream/gust/worker/local"
)

func TestSummarySaysWhetherTheOutputIsComplete(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		count    int64
		stateDir string
		want     string
	}{
		{-1, "", "open windows.\nNo checkpoint was kept."},
		{-1, t.TempDir(), "open windows.\nCheckpoint "},
		{3, t.TempDir(), "0\nThe input has ended."},
	} {
		ctx, cancel := context.WithCancel(t.Context())
		job, ok := countingJob("in", c.count, func(int64) error {
			if c.count < 0 {
				cancel()
			}
			return nil
		}).Topology().Runtime().(interface {
			Run(ctx context.Context, o local.Options, progress, summary io.Writer) (local.Summary, error)
		})
		if !ok {
			t.Fatal("package program could not run the topology")
		}
		var out strings.Builder
		_, err := job.Run(ctx, local.Options{StateDir: c.stateDir}, nil, &out)
		if cancel(); err != nil || !strings.Contains(out.String(), c.want) {
			t.Errorf("the summary lacks %q: %v\n%s", c.want, err, &out)
		}
	}
}
