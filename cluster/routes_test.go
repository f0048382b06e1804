// SPDX-License-Identifier: Apache-2.0

package cluster_test

import (
	"errors"
	"testing"
	"time"

	gozk "github.com/go-zookeeper/zk"
	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/topology/scaleout"
)

func TestRoutes(t *testing.T) {
	t.Parallel()
	z, ctx := startZK(t), t.Context()
	s := z.connect()
	want := scaleout.Routes{4: {Copies: 2, By: scaleout.ByKeys, Keys: []scaleout.Key{{Hash: 7, Text: "the", Share: 0.5}}}}
	if err := errors.Join(s.SetRoutes(ctx, "words", want),
		s.SetMeasures(ctx, "words", "new", 1, []scaleout.Measure{{Task: 4, Time: 9}}),
		s.SetMeasures(ctx, "words", "old", 1, []scaleout.Measure{{Task: 4, Time: 8}})); err != nil {
		t.Fatal(err)
	}
	if got := must(s.Routes(ctx, "words"))(t); !cmp.Equal(want, got) || must(s.Measures(ctx, "words"))(t)[4].Time != 9 {
		t.Fatalf("got %+v, or the measure of a task's former worker", got)
	}
	raw, _, err := gozk.Connect([]string{z.addr}, 10*time.Second, gozk.WithLogInfo(false))
	if err != nil {
		t.Fatal(err)
	}
	defer raw.Close()
	const node = "/storm/gust-routes/words/routes"
	whole, _, err := raw.Get(node)
	if err != nil {
		t.Fatal(err)
	}
	for _, data := range [][]byte{whole[:len(whole)/2], must(cluster.Pack([]byte(`{"version":99,"value":{"4":{"copies":1}}}`)))(t)} {
		must(raw.Set(node, data, -1))(t)
		if got := must(s.Routes(ctx, "words"))(t); got == nil || len(got) > 0 {
			t.Errorf("got %+v of %q", got, data)
		}
	}
	if err := s.RemoveRoutes(ctx, "words"); err != nil || len(must(s.Routed(ctx))(t)) > 0 {
		t.Errorf("not removed: %v", err)
	}
}
