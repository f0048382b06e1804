// SPDX-License-Identifier: Apache-2.0

// This file checks how a dataflow is printed.

package top

import (
	"regexp"
	"strings"
	"testing"

	"github.com/gust-stream/gust/thrift/monitor"
)

func TestADataflowIsPrintedAsText(t *testing.T) {
	t.Parallel()
	name := monitor.SplitName{Source: "ads", ID: "a\x1b]0;b\n"}
	behind := monitor.Progress{EventTime: new(int64(1)), LagMillis: new(int64(90_000))}
	d := &monitor.Dataflow{
		Replicas: []monitor.Replica{{Number: 1, Phase: monitor.Halted, Reason: name.ID, Checkpoints: []monitor.Checkpoint{{Number: 7, Committed: true}}}},
		Stages:   []monitor.Stage{{ID: "ads", Kind: monitor.Source, Splits: 500}, {ID: "count", Kind: monitor.Keyed, Progress: behind, HeldBy: &name}},
	}
	for range 2 * shownSplits {
		d.Splits = append(d.Splits, monitor.Split{SplitName: name, Progress: behind, Backlog: new(int64(42)), Holding: true})
	}
	var out strings.Builder
	if err := PrintTopology(&out, &monitor.Flow{Time: 1, Dataflow: d}); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		`\ndataflow: halted, checkpoint 7 committed; a\?\]0;b`, `\ncount +keyed .* 1m30s .* held by a\?\]0;b. of ads`,
		`\nads +a\?\]0;b. .* 42 +holds event time back`, `\nThese are 10 of 500 splits`, `\n7 .* committed`,
	} {
		if !regexp.MustCompile(want).MatchString(out.String()) || strings.Contains(out.String(), "\x1b") {
			t.Errorf("want %s in:\n%s", want, out.String())
		}
	}
}
