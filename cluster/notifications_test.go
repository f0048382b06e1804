// SPDX-License-Identifier: Apache-2.0

package cluster_test

import (
	"context"
	"slices"
	"sync"
	"testing"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi/replica"
)

// TestNotificationsThatNobodyCollectsGo has a supervisor that is gone, one that is slow to read, and one that was cut off and still watches.
func TestNotificationsThatNobodyCollectsGo(t *testing.T) {
	t.Parallel()
	s := startZK(t).connect()
	var watches sync.WaitGroup
	defer watches.Wait()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	watch := func(id string) *post {
		p := &post{}
		watches.Go(func() { _ = statestore.New(s).WatchNotifications(ctx, id, p.take) })
		return p
	}
	write := func(n int32) {
		if err := statestore.New(s).Apply(ctx, []statestore.Update{{New: recordOn(n, uint64(n), "slow"), Tell: []replica.Peer{"cut", "gone", "slow"}}}); err != nil {
			t.Fatal(err)
		}
	}
	write(1)
	cut := watch("cut")
	testbed.Until(t, "the first notification comes", func() bool { return len(cut.epochs()) == 1 })
	if err := statestore.New(s).SetHost(ctx, "slow", statestore.Host{}); err != nil {
		t.Fatal(err)
	}
	var absent []string
	for _, want := range [][]string{{"cut", "gone"}, nil, nil} { // first noted, then removed, and then no znode is left
		var err error
		if absent, err = statestore.New(s).PruneNotifications(ctx, absent); err != nil || !slices.Equal(absent, want) {
			t.Fatalf("absent are %v, want %v: %v", absent, want, err)
		}
	}
	write(2)
	for p, want := range map[*post][]uint64{cut: {1, 2}, watch("gone"): {2}, watch("slow"): {1, 2}} {
		testbed.Until(t, "the notifications that are left come", func() bool { return slices.Equal(p.epochs(), want) })
	}
}
