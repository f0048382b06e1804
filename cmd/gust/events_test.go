// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/nimbus/nimbustest"
)

func TestPeopleReadEvents(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{})
	host, port, err := net.SplitHostPort(site.ZooKeeper())
	if err != nil {
		t.Fatal(err)
	}
	run := func(ctx context.Context, out io.Writer, args ...string) error {
		root := newGust()
		root.SetArgs(append([]string{"events", "-c", "storm.zookeeper.servers=[" + host + "]", "-c", "storm.zookeeper.port=" + port}, args...))
		root.SetOut(out)
		return root.ExecuteContext(ctx)
	}
	now := time.Now()
	old := cluster.Event{Time: now.Add(-time.Hour).UnixMilli(), Kind: cluster.SupervisorLost, Supervisor: "sup-1", Host: "a", Why: "it was silent"}
	moved := cluster.Event{Time: now.UnixMilli(), Kind: cluster.ExecutorsMoved, Topology: "words-1-1", Executors: 3, Why: "their supervisor is lost", Moves: []cluster.Move{
		{From: cluster.Place{Host: "a", Port: 6700}, To: cluster.Place{Host: "b", Port: 6701}, Executors: 2},
	}}
	slow := cluster.Event{Time: now.Add(-time.Hour).UnixMilli(), Kind: cluster.StragglerFound, Topology: "words-1-1", Supervisor: "sup-1", Host: "a", Why: "why", Straggler: &cluster.Straggler{
		Component: "count", FirstTask: 4, LastTask: 4, Port: 6700,
	}}
	if err := site.State.AddEvents(t.Context(), []cluster.Event{old, slow, moved}); err != nil {
		t.Fatal(err)
	}
	var text bytes.Buffer
	if err := run(t.Context(), &text); err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(text.String(), "\n")
	if len(lines) != 4 || !strings.HasSuffix(lines[0], "  supervisor lost  a sup-1; it was silent") ||
		!strings.HasSuffix(lines[1], "  straggler        words-1-1: task 4 of count on a:6700; why") ||
		!strings.HasSuffix(lines[2], "  moved            words-1-1: 3 executors from a:6700 to b:6701 and others (1); their supervisor is lost") {
		t.Errorf("got\n%s", text.String())
	}
	text.Reset()
	var some []cluster.Event
	if err := run(t.Context(), &text, "--json", "--since", "10m"); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(text.Bytes(), &some); err != nil || len(some) != 1 || some[0].Number != 3 {
		t.Errorf("%v\n%s", err, text.String())
	}
	for name, want := range map[string]int{"words": 2, "eu/words": 2, "words-1-1": 2, "word": 0, "words-1": 0} {
		text.Reset()
		if err := run(t.Context(), &text, name); err != nil || strings.Count(text.String(), "\n") != want {
			t.Errorf("the events of %s: %v\n%s", name, err, text.String())
		}
	}
	if err := run(t.Context(), io.Discard, "--since", "-1s"); err == nil {
		t.Error("a time in the future is taken")
	}

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	in, out := io.Pipe()
	done := make(chan error, 1)
	go func() { done <- run(ctx, out, "--follow", "--json", "--since", "10m") }()
	stream := json.NewDecoder(in)
	for number := uint64(3); number < 6; number++ {
		var e cluster.Event
		if err := stream.Decode(&e); err != nil || e.Number != number {
			t.Fatalf("event %d is %+v, %v", number, e, err)
		}
		if err := site.State.AddEvents(t.Context(), []cluster.Event{{Time: now.UnixMilli(), Kind: cluster.SupervisorBack}}); err != nil {
			t.Fatal(err)
		}
	}
	cancel()
	go func() { _, _ = io.Copy(io.Discard, in) }() // the last event may still be printed
	if err := <-done; err != nil {
		t.Errorf("the end of --follow says %v", err)
	}
}
