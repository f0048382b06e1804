// SPDX-License-Identifier: Apache-2.0

package cluster_test

import (
	"slices"
	"testing"
	"time"

	gozk "github.com/go-zookeeper/zk"
	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestUnreadableAnnouncementIsNone(t *testing.T) {
	t.Parallel()
	z := startZK(t)
	s := z.connect()
	want := cluster.PendingMigration{ID: "1", Topology: "words-1-1", Executor: storm.ExecutorID{2, 3}, Worker: &storm.LocalAssignment{
		TopologyID: "words-1-1", Executors: []*storm.ExecutorInfo{{TaskStart: 2, TaskEnd: 3}}, Resources: &storm.WorkerResources{MemOnHeap: new(128.0)},
	}}
	if err := s.PublishMigration(t.Context(), want); err != nil {
		t.Fatal(err)
	}
	if got, err := s.PendingMigration(t.Context()); err != nil || !cmp.Equal(want, got) {
		t.Fatalf("got %+v, %v", got, err)
	}
	raw, _, err := gozk.Connect([]string{z.addr}, 10*time.Second, gozk.WithLogInfo(false))
	if err != nil {
		t.Fatal(err)
	}
	defer raw.Close()
	whole, _, err := raw.Get("/storm/gust-move")
	if err != nil {
		t.Fatal(err)
	}
	newer, err := cluster.Pack([]byte(`{"version":99,"value":{"id":"2"}}`))
	if err != nil {
		t.Fatal(err)
	}
	flipped := slices.Clone(whole)
	flipped[len(whole)/2] ^= 1
	for name, data := range map[string][]byte{"half": whole[:len(whole)/2], "flipped": flipped, "newer": newer} {
		if _, err := raw.Set("/storm/gust-move", data, -1); err != nil {
			t.Fatal(err)
		}
		if got, err := s.PendingMigration(t.Context()); err != nil || got.ID != "" {
			t.Errorf("%s: got %+v, %v", name, got, err)
		}
	}
}
