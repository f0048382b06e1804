// SPDX-License-Identifier: Apache-2.0

package cluster_test

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	gozk "github.com/go-zookeeper/zk"
	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/cluster"
)

func TestEvents(t *testing.T) {
	t.Parallel()
	z := startZK(t)
	s := z.connect()
	if none, err := s.Events(t.Context()); err != nil || len(none) != 0 {
		t.Fatalf("got %v, %v", none, err)
	}
	lost := cluster.Event{Time: 5, Kind: cluster.SupervisorLost, Supervisor: "sup-1", Host: "a", Why: "it is"}
	moved := cluster.Event{Time: 6, Kind: cluster.ExecutorsMoved, Topology: "words-1-1", Executors: 2, Moves: []cluster.Move{{
		From: cluster.Place{Supervisor: "sup-1", Host: "a", Port: 6700}, To: cluster.Place{Supervisor: "sup-2", Host: "b", Port: 6701}, Executors: 2,
	}}}
	for _, e := range []cluster.Event{lost, moved} {
		if err := s.AddEvents(t.Context(), []cluster.Event{e}); err != nil {
			t.Fatal(err)
		}
	}
	lost.Number, moved.Number = 1, 2
	got, err := s.Events(t.Context())
	if diff := cmp.Diff([]cluster.Event{lost, moved}, got); err != nil || diff != "" {
		t.Fatalf("%v %s", err, diff)
	}
	if err := s.AddEvents(t.Context(), make([]cluster.Event, cluster.MaxEvents)); err != nil {
		t.Fatal(err)
	}
	got, err = s.Events(t.Context())
	if err != nil || len(got) != cluster.MaxEvents || got[0].Number != 3 || got[len(got)-1].Number != cluster.MaxEvents+2 {
		t.Fatalf("%d events are kept, %v", len(got), err)
	}
}

// Incompressible events must not fill the cluster state either.
func TestEventsAreBoundedInBytes(t *testing.T) {
	t.Parallel()
	s := startZK(t).connect()
	noise := make([]cluster.Event, 500)
	for i := range noise {
		var text strings.Builder
		for range 4000 {
			text.WriteByte('!' + byte(rand.IntN(90)))
		}
		noise[i].Why = text.String()
	}
	if err := s.AddEvents(t.Context(), noise); err != nil {
		t.Fatal(err)
	}
	got, err := s.Events(t.Context())
	if err != nil || len(got) == 0 || len(got) > 100 || got[len(got)-1].Number != 500 {
		t.Fatalf("%d events are kept, %v", len(got), err)
	}
}

func TestUnreadableEventsAreReplaced(t *testing.T) {
	t.Parallel()
	z := startZK(t)
	s := z.connect()
	raw, _, err := gozk.Connect([]string{z.addr}, 10*time.Second, gozk.WithLogInfo(false))
	if err != nil {
		t.Fatal(err)
	}
	defer raw.Close()
	newer, err := cluster.Pack([]byte(`{"version":2,"events":[{"number":7}]}`))
	if err != nil {
		t.Fatal(err)
	}
	if err := s.AddEvents(t.Context(), make([]cluster.Event, 3)); err != nil {
		t.Fatal(err)
	}
	for name, data := range map[string][]byte{"half": newer[:10], "newer": newer, "text": []byte("{")} {
		if _, err := raw.Set("/storm/gust-events", data, -1); err != nil {
			t.Fatal(err)
		}
		if got, err := s.Events(t.Context()); err != nil || len(got) != 0 {
			t.Errorf("%s: got %v, %v", name, got, err)
		}
		if err := s.AddEvents(t.Context(), make([]cluster.Event, 1)); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if got, err := s.Events(t.Context()); err != nil || len(got) != 1 || got[0].Number != 1 {
			t.Errorf("%s: got %v, %v", name, got, err)
		}
	}
}
