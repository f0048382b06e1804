// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file takes the tutorial's job, from Kafka to Kafka, through every kind of failure and change.

package placement

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/kafkatest"
)

const partitions = 3

// buildTutorial builds the tutorial's program, with more lines at the end of the function that declares the job.
func (j *job) buildTutorial(more string) string {
	j.t.Helper()
	source, err := filepath.Abs("../../../../examples/kafka-views/main.go")
	j.Must(err)
	text, err := os.ReadFile(source)
	j.Must(err)
	head, tail, found := strings.Cut(string(text), "\treturn df\n")
	if !found {
		j.t.Fatalf("%s does not return its dataflow", source)
	}
	dir := j.t.TempDir()
	changed, overlay, program := filepath.Join(dir, "main.go"), filepath.Join(dir, "overlay.json"), filepath.Join(dir, "views")
	j.Must(os.WriteFile(changed, []byte(head+more+"\n\treturn df\n"+tail), 0o600))
	j.Must(os.WriteFile(overlay, fmt.Appendf(nil, `{"Replace": {%q: %q}}`, source, changed), 0o600))
	cmd := exec.CommandContext(j.t.Context(), "go", "build", "-overlay", overlay, "-ldflags=-s -w", "-o", program)
	cmd.Dir = filepath.Dir(source)
	if out, err := cmd.CombinedOutput(); err != nil {
		j.t.Fatalf("build the tutorial's program: %v: %s", err, out)
	}
	return program
}

type ad struct {
	Time     time.Time `json:"time"`
	Type     string    `json:"type"`
	Campaign string    `json:"campaign"`
}

// produceAds writes ads until stop ends, and then clicks that are late enough to complete the last window.
func produceAds(ctx, stop context.Context, broker *kafkatest.Broker) error {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for n, last := int64(0), false; !last; now = now.Add(time.Second) {
		if last = clock.Wait(stop, 50*time.Millisecond) != nil; last {
			now = now.Add(time.Minute)
		}
		for partition := range int32(partitions) {
			var records []string
			for range 10 {
				n++
				e := eventAt(0, n)
				a := ad{Time: now.Add(-time.Duration(e.Value%1000) * time.Millisecond), Type: "view", Campaign: fmt.Sprint("campaign ", e.Value%23)}
				if e.Key == 0 || last {
					a.Type = "click"
				}
				text, _ := json.Marshal(a) // it has no field that could fail
				records = append(records, string(text))
			}
			if err := broker.Produce(ctx, "ads", partition, records...); err != nil {
				return err
			}
		}
	}
	return nil
}

// read decodes the committed records of a topic. It returns nil while the broker cannot answer.
func read[T any](j *job, broker *kafkatest.Broker, topic string) []T {
	j.t.Helper()
	records, err := broker.ReadCommitted(j.t.Context(), topic)
	if err != nil {
		return nil
	}
	values := make([]T, len(records))
	for i, r := range records {
		j.Must(json.Unmarshal(r.Value, &values[i]))
	}
	return values
}

func TestTheTutorialsJobIsExactAfterEverything(t *testing.T) {
	kafkatest.Need(t)
	testbed.Input("../../../../dataflow")
	type count = dataflow.Result[string, int64]
	j := newJob(t, "views", 3)
	first := j.buildTutorial("")
	second := j.buildTutorial(`dataflow.Discard(dataflow.Aggregate(byCampaign, "hourly", dataflow.Tumbling(time.Hour), dataflow.Count[event]()))`)
	broker, err := kafkatest.Start(t.Context(), kafkatest.Options{Dir: t.TempDir()})
	j.Must(err)
	t.Cleanup(broker.Close)
	j.Must(errors.Join(broker.CreateTopic(t.Context(), "ads", partitions), broker.CreateTopic(t.Context(), "counts", 2)))
	feeding, stop := context.WithCancel(t.Context())
	defer stop()
	fed := make(chan error, 1)
	go func() { fed <- produceAds(t.Context(), feeding, broker) }()

	submit := func(program string) {
		_, err := j.try([]string{"BROKERS=" + broker.Plain}, "submit", program, "-c", "topology.workers=3")
		j.Must(err)
	}
	counts := func() []count { return read[count](j, broker, "counts") }
	for _, step := range []struct {
		what string
		do   func()
	}{
		{"the submit", func() { submit(first) }},
		{"the kill of a worker", func() { j.Must(j.WorkersNamed(j.name)[0].Kill()) }},
		{"the loss of a machine", func() { j.AwaitReplicas(); j.Lose(j.tasks("out")[0].host) }},
		{"a rescale", func() { j.rebalance(4) }},
		{"an upgrade", func() { j.Kill(j.name); submit(second) }},
		{"a restart of the broker", func() { j.Must(broker.Restart(t.Context())) }},
	} {
		step.do()
		for range 3 { // The first results may have been on their way.
			before := len(counts())
			j.AwaitEvery(200*time.Millisecond, "results after "+step.what, func() bool { return len(counts()) > before })
		}
		t.Logf("there are new results after %s", step.what)
	}
	stop()
	j.Must(<-fed)

	want := map[string]int64{}
	for _, a := range read[ad](j, broker, "ads") {
		if a.Type == "view" {
			want[count{Operator: "count", Key: a.Campaign, Window: windowAt(a.Time, 10*time.Second)}.ID()]++
		}
	}
	var got []count
	j.AwaitEvery(200*time.Millisecond, "the last results", func() bool {
		got = counts()
		return len(got) >= len(want)
	})
	t.Logf("comparing %d results", len(got))
	if i := slices.IndexFunc(got, func(c count) bool {
		views := want[c.ID()]
		delete(want, c.ID())
		return c.Value != views
	}); i >= 0 || len(want) > 0 || len(got) == 0 {
		t.Errorf("%d results are missing, or result %d is wrong or repeated: %v", len(want), i, got[max(i, 0):][:min(len(got), 1)])
	}
}
