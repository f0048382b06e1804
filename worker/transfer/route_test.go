// SPDX-License-Identifier: Apache-2.0

package transfer_test

import (
	"testing"

	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/worker/grouping"
	"github.com/gust-stream/gust/worker/transfer"
)

func TestLocalOrShuffleFollowsMoves(t *testing.T) {
	t.Parallel()
	consumer := transfer.Consumer{Grouping: &storm.Grouping{LocalOrShuffle: storm.NewNullStruct()}, Tasks: []int32{1, 2}}
	route, err := transfer.NewRoute([]transfer.Consumer{consumer}, grouping.Context{Local: []int32{1}, Even: true})
	if err != nil || !route.Refreshes() {
		t.Fatalf("no route that wants to be refreshed: %v", err)
	}
	here := grouping.Place{Node: "here"}
	for _, local := range []int32{1, 2, 1} {
		route.Refresh(nil, &grouping.Places{Here: here, Tasks: map[int32]grouping.Place{local: here, 3 - local: {Node: "there"}}})
		for range 4 {
			if to, err := route.Choose(nil, nil); err != nil || to[0] != local {
				t.Fatalf("task %d is here, %v is chosen: %v", local, to, err)
			}
		}
	}
}
