// SPDX-License-Identifier: Apache-2.0

// This file tests that the cache drops the statistics that nobody needs.

package statistics

import (
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestOnlyStatisticsInUseAreKept(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := New(Config{})
		c.Model = model.New("")
		for _, id := range []string{"read", "unread"} {
			c.Model.Put(&model.Topology{ID: id, Base: &storm.StormBase{Name: id}})
			c.entry(id)
		}
		<-time.After(statsKept + 1)
		c.entry("read")
		c.entry("killed")
		c.Sweep()
		if ids := slices.Collect(maps.Keys(c.entries)); !slices.Equal(ids, []string{"read"}) {
			t.Errorf("the cache has %v", ids)
		}
	})
}
