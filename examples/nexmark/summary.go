// SPDX-License-Identifier: Apache-2.0

package main

// This file implements a sink that counts results and adds up their hashes.

import (
	"context"
	"sync/atomic"

	"github.com/gust-stream/gust/dataflow"
)

type summary struct{ results, checksum uint64 }

// totals is a summary to which several tasks add.
type totals struct{ results, checksum atomic.Uint64 }

type result interface{ hash() uint64 }

func (o offer) hash() uint64        { return hashOf(o.Auction, o.Bidder, o.Price, o.Time) }
func (p auctionPrice) hash() uint64 { return hashOf(p.Auction, p.Price, 0, 0) }
func (l localItem) hash() uint64    { return hashOf(text(l.Name), text(l.City), text(l.State), l.Auction) }
func (h hotItem) hash() uint64      { return hashOf(h.End, h.Auction, h.Bids, 0) }
func (s newSeller) hash() uint64    { return hashOf(s.Person, s.Reserve, s.Start, text(s.Name)) }
func (s session) hash() uint64      { return hashOf(s.Bidder, s.Bids, s.Start, s.End) }

func hashOf(a, b, c, d int64) uint64 {
	const prime = 1_000_000_007
	return mix(uint64(((a*prime+b)*prime+c)*prime + d))
}

// text hashes ASCII text as Java's String.hashCode does.
func text(s string) int64 {
	var hash int32
	for i := range len(s) {
		hash = 31*hash + int32(s[i])
	}
	return int64(hash)
}

func summarize[T result](s dataflow.Stream[T], into *totals) {
	dataflow.To(s, "summary", summarySink[T]{into})
}

// summarySink is its own dataflow.Writer.
type summarySink[T result] struct{ into *totals }

func (summarySink[T]) Describe() (dataflow.SinkInfo, error) {
	return dataflow.SinkInfo{Kind: "summary"}, nil
}

func (s summarySink[T]) Open(context.Context, dataflow.Task, []byte) (dataflow.Writer[T], error) {
	return s, nil
}

func (s summarySink[T]) Write(results []T, _ []int64) error {
	var checksum uint64
	for i := range results {
		checksum += results[i].hash()
	}
	s.into.results.Add(uint64(len(results)))
	s.into.checksum.Add(checksum)
	return nil
}

func (summarySink[T]) Flush() error { return nil }

func (summarySink[T]) Close() error { return nil }
