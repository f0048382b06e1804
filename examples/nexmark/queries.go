// SPDX-License-Identifier: Apache-2.0

package main

// This file has the queries.

import (
	"cmp"
	"time"

	"github.com/gust-stream/gust/dataflow"
)

const period = 10 * time.Second

// The results of the queries.
type (
	offer        struct{ Auction, Bidder, Price, Time int64 }
	auctionPrice struct{ Auction, Price int64 }
	localItem    struct {
		Name, City, State string
		Auction           int64
	}
	hotItem   struct{ End, Auction, Bids int64 }
	newSeller struct {
		Person, Reserve, Start int64
		Name                   string
	}
	session struct{ Bidder, Bids, Start, End int64 }
)

// inEuros is query 1.
func inEuros(bids dataflow.Stream[bid]) dataflow.Stream[offer] {
	return dataflow.Map(bids, func(b bid) offer { return offer{b.Auction, b.Bidder, b.Price * 908 / 1000, b.Time} })
}

// selected is query 2.
func selected(bids dataflow.Stream[bid]) dataflow.Stream[auctionPrice] {
	wanted := dataflow.Filter(bids, func(b bid) bool { return b.Auction%123 == 0 })
	return dataflow.Map(wanted, func(b bid) auctionPrice { return auctionPrice{b.Auction, b.Price} })
}

// localItems is query 3. It is a join without a time limit, in which an auction may arrive before its seller.
func localItems(people dataflow.Stream[person], auctions dataflow.Stream[auction]) dataflow.Stream[localItem] {
	type home struct{ Name, City, State string }
	// A fact is about an auction if it has no Home.
	type fact struct {
		Seller, Auction int64
		Home            *home
	}
	type seller struct {
		Home    *home
		Waiting []int64
	}
	locals := dataflow.Filter(people, func(p person) bool { return p.State == "OR" || p.State == "ID" || p.State == "CA" })
	items := dataflow.Filter(auctions, func(a auction) bool { return a.Category == 10 })
	facts := dataflow.Union(
		dataflow.Map(locals, func(p person) fact { return fact{Seller: p.ID, Home: &home{p.Name, p.City, p.State}} }),
		dataflow.Map(items, func(a auction) fact { return fact{Seller: a.Seller, Auction: a.ID} }),
	)
	bySeller := dataflow.KeyBy(facts, func(f fact) int64 { return f.Seller })
	return dataflow.Process(bySeller, "sellers", dataflow.ProcessFunction[int64, fact, seller, localItem]{
		OnRecord: func(c *dataflow.ProcessContext[int64, seller, localItem], f fact) {
			switch s := c.State(); {
			case f.Home != nil:
				for _, id := range s.Waiting {
					c.Emit(localItem{f.Home.Name, f.Home.City, f.Home.State, id})
				}
				*s = seller{Home: f.Home}
			case s.Home != nil:
				c.Emit(localItem{s.Home.Name, s.Home.City, s.Home.State, f.Auction})
			default:
				s.Waiting = append(s.Waiting, f.Auction)
			}
		},
	})
}

// hotItems is query 5. Of auctions with equally many bids, the oldest wins.
func hotItems(bids dataflow.Stream[bid]) dataflow.Stream[hotItem] {
	const slide = 2 * time.Second
	byAuction := dataflow.KeyBy(bids, func(b bid) int64 { return b.Auction })
	counts := dataflow.Aggregate(byAuction, "counts", dataflow.Sliding(period, slide), dataflow.Count[bid]())
	items := dataflow.Map(counts, func(r dataflow.Result[int64, int64]) hotItem { return hotItem{r.End.UnixMilli(), r.Key, r.Value} })
	return best(items, "hottest", slide, func(a, b hotItem) hotItem {
		if b.Bids > a.Bids || b.Bids == a.Bids && b.Auction < a.Auction {
			return b
		}
		return a
	})
}

// highestBids is query 7. Of equal bids, the earliest wins.
func highestBids(bids dataflow.Stream[bid]) dataflow.Stream[offer] {
	offers := dataflow.Map(bids, func(b bid) offer { return offer{b.Auction, b.Bidder, b.Price, b.Time} })
	return best(offers, "highest", period, func(a, b offer) offer {
		if b.Price > a.Price || b.Price == a.Price && cmp.Or(b.Time-a.Time, b.Auction-a.Auction, b.Bidder-a.Bidder) < 0 {
			return b
		}
		return a
	})
}

// best returns the best record of each window. All records have the same key, which is cheap because each sender combines its own first.
func best[T any](s dataflow.Stream[T], name string, window time.Duration, better func(a, b T) T) dataflow.Stream[T] {
	all := dataflow.KeyBy(s, func(T) int64 { return 0 })
	winners := dataflow.Aggregate(all, name, dataflow.Tumbling(window), dataflow.Reduce(better))
	return dataflow.Map(winners, func(r dataflow.Result[int64, T]) T { return r.Value })
}

// newSellers is query 8. A join stores its inputs, so they are first reduced to the fields that it needs.
func newSellers(people dataflow.Stream[person], auctions dataflow.Stream[auction]) dataflow.Stream[newSeller] {
	type member struct {
		ID   int64
		Name string
	}
	type sale struct{ Seller, Reserve int64 }
	members := dataflow.Map(people, func(p person) member { return member{p.ID, p.Name} })
	sales := dataflow.Map(auctions, func(a auction) sale { return sale{a.Seller, a.Reserve} })
	return dataflow.Join(
		dataflow.KeyBy(members, func(m member) int64 { return m.ID }), dataflow.KeyBy(sales, func(s sale) int64 { return s.Seller }),
		"sellers", dataflow.Tumbling(period),
		func(w dataflow.Window, m member, s sale) newSeller {
			return newSeller{m.ID, s.Reserve, w.Start.UnixMilli(), m.Name}
		},
	)
}

// sessions is query 11.
func sessions(bids dataflow.Stream[bid]) dataflow.Stream[session] {
	byBidder := dataflow.KeyBy(bids, func(b bid) int64 { return b.Bidder })
	counts := dataflow.Aggregate(byBidder, "sessions", dataflow.Sessions(period), dataflow.Count[bid]())
	return dataflow.Map(counts, func(r dataflow.Result[int64, int64]) session {
		return session{r.Key, r.Value, r.Start.UnixMilli(), r.End.UnixMilli()}
	})
}
