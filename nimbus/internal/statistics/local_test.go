// SPDX-License-Identifier: Apache-2.0

package statistics_test

import (
	"context"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/internal/parttest"
	"github.com/gust-stream/gust/nimbus/internal/statistics"
)

// heartbeat is a cluster state with one worker heartbeat.
type heartbeat struct {
	statistics.Store
	packed  []byte
	version int64
}

func (h *heartbeat) WorkerBeatSince(context.Context, string, string, int64, int64) ([]byte, int64, error) {
	return h.packed, h.version, nil
}

func TestStatisticsAreRebuiltOnlyAfterAChange(t *testing.T) {
	t.Parallel()
	m, wc := parttest.Model()
	store := &heartbeat{}
	cache := statistics.New(statistics.Config{})
	cache.Deps = statistics.Deps{Model: m, Store: store, Log: zap.NewNop()}
	first, err := cache.Local(t.Context(), wc)
	testbed.Must(t, err)
	if again, err := cache.Local(t.Context(), wc); err != nil || again != first {
		t.Errorf("unchanged statistics were rebuilt: %v", err)
	}
	store.packed, store.version = []byte("damaged"), 1
	if recent, err := cache.Recent(t.Context(), wc, time.Hour); err != nil || recent != first {
		t.Errorf("recent statistics were read again: %v", err)
	}
	second, err := cache.Local(t.Context(), wc)
	if err != nil || second == first || len(second.Executors) != 1 || second.Executors[0].Worker.Host != "host-a" {
		t.Fatalf("after a damaged heartbeat the statistics are %+v, %v", second, err)
	}
	m.Remove(wc.ID)
	cache.Sweep()
	if third, err := cache.Local(t.Context(), wc); err != nil || third == second {
		t.Errorf("the statistics of an ended topology were kept: %v", err)
	}
}
