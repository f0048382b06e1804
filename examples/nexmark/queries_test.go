// SPDX-License-Identifier: Apache-2.0

package main

// This file compares each query with a reference that uses only loops and maps.

import (
	"cmp"
	"slices"
	"strconv"
	"testing"

	"github.com/gust-stream/gust/dataflow"
)

// history has all events of a generator, in the order of their times.
type history struct {
	people   []person
	auctions []auction
	bids     []bid
}

func all[T any](count int64, fill filler[T]) []T {
	events := make([]T, count)
	fill(0, 1, events, make([]int64, count))
	return events
}

var references = map[int]func(h history, emit func(result)){
	1: func(h history, emit func(result)) {
		for _, b := range h.bids {
			emit(offer{b.Auction, b.Bidder, b.Price * 908 / 1000, b.Time})
		}
	},
	2: func(h history, emit func(result)) {
		for _, b := range h.bids {
			if b.Auction%123 == 0 {
				emit(auctionPrice{b.Auction, b.Price})
			}
		}
	},
	3: func(h history, emit func(result)) {
		for _, a := range h.auctions {
			if p := h.people[a.Seller]; a.Category == 10 && slices.Contains([]string{"OR", "ID", "CA"}, p.State) {
				emit(localItem{p.Name, p.City, p.State, a.ID})
			}
		}
	},
	5: func(h history, emit func(result)) {
		counts := map[int64][]int64{} // by the window's end and the auction
		for _, b := range h.bids {
			for end := b.Time/2000*2000 + 2000; end <= b.Time+10_000; end += 2000 {
				if counts[end] == nil {
					counts[end] = make([]int64, len(h.auctions))
				}
				counts[end][b.Auction]++
			}
		}
		for end, bids := range counts {
			emit(hotItem{end, int64(slices.Index(bids, slices.Max(bids))), slices.Max(bids)})
		}
	},
	7: func(h history, emit func(result)) {
		windows := map[int64][]bid{}
		for _, b := range h.bids {
			windows[b.Time/10_000] = append(windows[b.Time/10_000], b)
		}
		for _, bids := range windows {
			b := slices.MaxFunc(bids, func(a, b bid) int { return cmp.Compare(a.Price, b.Price) })
			emit(offer{b.Auction, b.Bidder, b.Price, b.Time})
		}
	},
	8: func(h history, emit func(result)) {
		for _, a := range h.auctions {
			if p := h.people[a.Seller]; p.Time/10_000 == a.Time/10_000 {
				emit(newSeller{p.ID, a.Reserve, a.Time / 10_000 * 10_000, p.Name})
			}
		}
	},
	11: func(h history, emit func(result)) {
		open := map[int64]session{}
		for _, b := range h.bids {
			s, found := open[b.Bidder]
			if found && b.Time > s.End {
				emit(s)
			}
			if !found || b.Time > s.End {
				s = session{Bidder: b.Bidder, Start: b.Time}
			}
			s.Bids, s.End = s.Bids+1, b.Time+10_000
			open[b.Bidder] = s
		}
		for _, s := range open {
			emit(s)
		}
	},
}

func TestQueriesMatchTheirReferences(t *testing.T) {
	t.Parallel()
	g := generator{epochs: 1201, spacing: 1000} // a minute, in which many bidders have several sessions
	h := history{all(g.epochs, g.fillPeople), all(g.epochs*epochAuctions, g.fillAuctions), all(g.epochs*epochBids, g.fillBids)}
	for query, reference := range references {
		t.Run(strconv.Itoa(query), func(t *testing.T) {
			t.Parallel()
			var want summary
			reference(h, func(r result) { want = summary{want.results + 1, want.checksum + r.hash()} })
			df := dataflow.New("nexmark")
			df.KeyGroups = 3
			got, err := run(t.Context(), df, query, g, "")
			if err != nil || got != want || want.results < 6 {
				t.Errorf("got %+v with the error %v, want %+v", got, err, want)
			}
		})
	}
}

func TestQuery3ContinuesFromItsState(t *testing.T) {
	t.Parallel()
	g, state := generator{epochs: 3001, spacing: 1000}, t.TempDir()
	var got, want summary
	h := history{people: all(g.epochs, g.fillPeople), auctions: all(g.epochs*epochAuctions, g.fillAuctions)}
	references[3](h, func(r result) { want = summary{want.results + 1, want.checksum + r.hash()} })
	for _, g.epochs = range []int64{1500, 3001} {
		df := dataflow.New("nexmark")
		df.KeyGroups = 3
		part, err := run(t.Context(), df, 3, g, state)
		if err != nil || part.results == 0 {
			t.Fatalf("got %+v with the error %v", part, err)
		}
		got = summary{got.results + part.results, got.checksum + part.checksum}
	}
	if got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestUnknownQueryIsRefused(t *testing.T) {
	t.Parallel()
	if _, err := run(t.Context(), dataflow.New("nexmark"), 4, generator{}, ""); err == nil {
		t.Error("query 4 has run")
	}
}

func BenchmarkQuery(b *testing.B) {
	for query := range references {
		b.Run(strconv.Itoa(query), func(b *testing.B) {
			if _, err := run(b.Context(), dataflow.New("nexmark"), query, generator{epochs: int64(b.N / epochEvents), spacing: 1}, ""); err != nil {
				b.Fatal(err)
			}
		})
	}
}
