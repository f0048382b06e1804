// SPDX-License-Identifier: Apache-2.0

package main

// This file generates the events. Each depends only on its index, and bench/flow/java/Auctions.java generates the same ones for Flink.

import (
	"github.com/gust-stream/gust/dataflow"
)

// An epoch has one person, then its auctions, and then its bids.
const (
	epochAuctions = 3
	epochBids     = 46
	epochEvents   = 1 + epochAuctions + epochBids
)

const (
	splits = 2
	// Events refer to one of the latest people or auctions, and often to a popular one, which changes after every hotSpan.
	activePeople, activeAuctions, hotSpan = 1000, 100, 100
	// extra stands for the fields that no query reads.
	extra = "https://auctions.example/item.htm?query=1&channel_id=12345678"
)

// Times are in milliseconds since the Unix epoch, and prices in cents.
type (
	person struct {
		ID, Time                 int64
		Name, City, State, Extra string
	}
	auction struct {
		ID, Seller, Category, Reserve, Time int64
		Extra                               string
	}
	bid struct {
		Auction, Bidder, Price, Time int64
		Extra                        string
	}
)

//nolint:gochecknoglobals // constant tables
var (
	names  = [...]string{"Ann Abrams", "Bo Bartels", "Cem Jones", "Dee Noris", "Eva Shultz", "Fay Smith", "Gus Spencer", "Hal Walton"}
	cities = [...]string{"Phoenix", "Los Angeles", "Boise", "Portland", "Seattle", "Cheyenne"}
	states = [...]string{"AZ", "CA", "ID", "OR", "WA", "WY"}
)

type generator struct {
	epochs int64
	// spacing is the event time between two events, in microseconds.
	spacing uint64
	// pauses is nil if the sources end after their events.
	pauses *pauses
}

func (g generator) people(df *dataflow.Dataflow) dataflow.Stream[person] {
	return source(df, g.pauses, "people", g.epochs, g.fillPeople)
}

func (g generator) auctions(df *dataflow.Dataflow) dataflow.Stream[auction] {
	return source(df, g.pauses, "auctions", g.epochs*epochAuctions, g.fillAuctions)
}

func (g generator) bids(df *dataflow.Dataflow) dataflow.Stream[bid] {
	return source(df, g.pauses, "bids", g.epochs*epochBids, g.fillBids)
}

// filler writes the events of one kind whose indexes begin with index and increase by step, and their times.
type filler[T any] func(index, step uint64, events []T, times []int64)

// source deals the events out to the splits in turn.
func source[T any](df *dataflow.Dataflow, p *pauses, name string, count int64, fill filler[T]) dataflow.Stream[T] {
	fillSplit := func(split int, first int64, events []T, times []int64) {
		fill(uint64(first*splits+int64(split)), splits, events, times)
	}
	events := dataflow.Generate(splits, count, fillSplit)
	if p != nil {
		p.running.Add(splits)
		events = &pausingSource[T]{events, count, fillSplit, p}
	}
	return dataflow.From(df, name, events, dataflow.OutOfOrderness(0))
}

// place returns the time of the event at a position in an epoch, and 64 pseudo-random bits for it.
func (g generator) place(epoch, position uint64) (time int64, random uint64) {
	number := epoch*epochEvents + position
	return int64(number * g.spacing / 1000), mix(number)
}

func (g generator) fillPeople(index, step uint64, people []person, times []int64) {
	for i := range people {
		time, r := g.place(index, 0)
		p, home := &people[i], r>>32%uint64(len(states))
		p.ID, p.Time, p.Name, p.City, p.State, p.Extra = int64(index), time, names[r%uint64(len(names))], cities[home], states[home], extra
		times[i], index = time, index+step
	}
}

func (g generator) fillAuctions(index, step uint64, auctions []auction, times []int64) {
	for i := range auctions {
		a, epoch := &auctions[i], index/epochAuctions
		time, r := g.place(epoch, 1+index%epochAuctions)
		a.ID, a.Seller = int64(index), choose(epoch, r&3 != 0, r>>8&0xffff%activePeople)
		a.Category, a.Reserve, a.Time, a.Extra = 10+int64(r>>24&0xffff%5), 100+int64(r>>40), time, extra
		times[i], index = time, index+step
	}
}

func (g generator) fillBids(index, step uint64, bids []bid, times []int64) {
	for i := range bids {
		b, epoch := &bids[i], index/epochBids
		time, r := g.place(epoch, 1+epochAuctions+index%epochBids)
		b.Auction = choose((epoch+1)*epochAuctions-1, r&4 != 0, r>>24&0xffff%activeAuctions)
		b.Bidder = choose(epoch, r&3 != 0, r>>8&0xffff%activePeople)
		b.Price, b.Time, b.Extra = 100+int64(r>>40), time, extra
		times[i], index = time, index+step
	}
}

// choose returns the ID that is popular now if hot is true, and otherwise the one that is age before the latest.
func choose(latest uint64, hot bool, age uint64) int64 {
	id, popular := max(int64(latest-age), 0), int64(latest/hotSpan*hotSpan)
	if hot {
		id = popular
	}
	return id
}

// mix returns the pseudo-random number with the index n of the SplitMix64 generator.
func mix(n uint64) uint64 {
	x := (n + 1) * 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
