// SPDX-License-Identifier: Apache-2.0

// This file has as many small states as a large site has tasks.

package state

import (
	"fmt"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/client"
)

// TestManySmallStates keeps 10,000 states of ten keys and counts all that the server's process then takes more: heap, tables, whatever it maps. A few states
// come before, for which it reads its program into memory. The server collects often, or the result would depend on when it last did.
func TestManySmallStates(t *testing.T) {
	t.Setenv("GOGC", "10")
	b := newServed(t, nil, false)
	const (
		first  = 200
		states = 10_000
		most   = 1400
	)
	keepSmall(t, b, 0, first)
	before := b.memory(t)
	keepSmall(t, b, first, first+states)
	if each := (b.memory(t) - before) / states; each > most {
		t.Errorf("a state takes %d bytes, at most %d", each, most)
	} else {
		t.Logf("%d bytes each", each)
	}
}

func keepSmall(t *testing.T, b *bed, from, to int) {
	t.Helper()
	var group errgroup.Group
	group.SetLimit(32)
	for n := from; n < to; n++ {
		group.Go(func() error {
			s, err := client.Open(t.Context(), client.Config{Socket: b.socket}, stateapi.Definition{
				Topology: fmt.Sprint("topology", n/100), Owner: "alice", Component: fmt.Sprint("bolt", n%100/10), Task: int32(n % 10),
				Tasks: 10, Shards: 32, Encoder: "bytes",
			})
			for key := 0; key < 10 && err == nil; key++ {
				err = s.Put(fmt.Appendf(nil, "key-%d", key), fmt.Appendf(nil, "%08d", n))
			}
			if err == nil {
				err = s.CommitNow()
			}
			if err == nil {
				err = s.Close()
			}
			return err
		})
	}
	if err := group.Wait(); err != nil {
		t.Fatal(err)
	}
}
