// SPDX-License-Identifier: Apache-2.0

// This file has the rules of erasure-coded snapshots for keepers and successors: which pieces a copy keeps, and which make a shard again.

package replica

import (
	"cmp"
	"slices"
)

// MaxPieces bounds the pieces of a stripe. While copies change machines a stripe has more pieces than its code names.
const MaxPieces = 128

// Stripe is one snapshot of a shard, coded into pieces. It never changes. The zero value stands for a snapshot that is kept whole.
type Stripe struct {
	ID     uint64 // random, not 0
	Data   int    // how many pieces make the snapshot; with 1 each piece is the snapshot
	Pieces int    // how many were made
	Bytes  int64  // of the snapshot
}

// Coded says whether it takes several pieces to make the snapshot.
func (s Stripe) Coded() bool { return s.Data > 1 }

// Kept is what a copy names as its stripe once it is anchored in s.
func (s Stripe) Kept() Stripe {
	if !s.Coded() {
		return Stripe{}
	}
	return s
}

// Piece is one keeper's share of a stripe.
type Piece struct {
	Stripe
	Index  int    // from 0 to Pieces - 1
	Series uint64 // the same for an owner's attempts until one is staged everywhere: no copy is anchored in any but the last of them
	File   string `json:",omitempty"` // where the keeper has it
}

// Level says which batches are part of some keys: Prepares up to one record number, Writes up to another.
type Level struct {
	Committed uint64 `json:",omitempty"`
	Written   uint64 `json:",omitempty"`
}

// Level is that of a shard's keys at the position.
func (p Position) Level() Level { return Level{p.Committed, p.Written} }

// Covers says whether l has every batch of o.
func (l Level) Covers(o Level) bool { return l.Committed >= o.Committed && l.Written >= o.Written }

// With has the batches of both.
func (l Level) With(o Level) Level {
	return Level{max(l.Committed, o.Committed), max(l.Written, o.Written)}
}

// Shelf is what a copy knows of the snapshot that its batches go on from. Its methods never write into the memory of Pieces, so a Shelf can be copied.
type Shelf struct {
	Stripe Stripe  `json:",omitzero"`  // in which the copy is anchored; zero: it has the snapshot whole
	Floor  Level   `json:",omitzero"`  // the batches that the copy has in the snapshot only
	Pieces []Piece `json:",omitempty"` // of Stripe, and of newer ones in which other copies may be anchored
}

// Piece finds the piece of a stripe.
func (s *Shelf) Piece(id uint64) (Piece, bool) {
	if i := slices.IndexFunc(s.Pieces, func(p Piece) bool { return p.ID == id }); i >= 0 {
		return s.Pieces[i], true
	}
	return Piece{}, false
}

// Stage keeps a piece beside the others, in the place of earlier attempts of its series.
func (s *Shelf) Stage(p Piece) {
	s.Drop(func(o Piece) bool { return o.Series == p.Series })
	s.Pieces = append(s.Pieces, p)
}

// Drop gives up pieces. The copy stays anchored: its batches are of use with other keepers' pieces.
func (s *Shelf) Drop(which func(Piece) bool) {
	s.Pieces = slices.DeleteFunc(slices.Clone(s.Pieces), which)
}

// Anchor has the copy go on from a staged stripe, whose snapshot has the batches up to a level, and gives up all other pieces. The caller drops
// the batches that the level covers; a piece that is not Coded becomes its whole snapshot. False: the piece is not here, or batches would be lost.
func (s *Shelf) Anchor(id uint64, at Level) (Piece, bool) {
	p, ok := s.Piece(id)
	if !ok || !at.Covers(s.Floor) {
		return Piece{}, false
	}
	*s = Shelf{Stripe: p.Kept(), Floor: at}
	if p.Coded() {
		s.Pieces = []Piece{p}
	}
	return p, true
}

// Offer is what a sealed keeper has of a shard.
type Offer struct {
	From Peer
	Copy
	Shelf
}

// Way is one way to get a shard: the batches of one copy, on top of its snapshot.
type Way struct {
	Offer
	Holders []Peer // by index, who has the piece of the offer's Stripe, "" if nobody; nil where the snapshot is whole
}

// Ways lists how a shard can be made of offers. Each has all that was answered for. The first lacks a last Write or Prepare if any does, so
// that it is dropped: the other copies can follow that without being sent keys.
func Ways(offers []Offer) []Way {
	var ways []Way
	for _, o := range offers {
		if w := (Way{o, holders(offers, o.Stripe)}); o.Complete && (!o.Stripe.Coded() || w.Holders != nil) {
			ways = append(ways, w)
		}
	}
	slices.SortStableFunc(ways, func(a, b Way) int {
		return cmp.Or(cmp.Compare(b.Committed, a.Committed), cmp.Compare(a.Last, b.Last))
	})
	return ways
}

// holders is nil where there are too few.
func holders(offers []Offer, s Stripe) []Peer {
	if !s.Coded() {
		return nil
	}
	var peers [MaxPieces]Peer
	found := 0
	for _, o := range offers {
		if p, ok := o.Piece(s.ID); ok && p.Stripe == s && p.Valid() && peers[p.Index] == "" {
			peers[p.Index] = o.From
			found++
		}
	}
	if found < s.Data {
		return nil
	}
	return peers[:s.Pieces]
}

// Valid says whether the numbers are such as an owner makes.
func (p Piece) Valid() bool {
	return p.ID != 0 && p.Data >= 1 && p.Data <= p.Pieces && p.Pieces <= MaxPieces && p.Index >= 0 && p.Index < p.Pieces && p.Bytes >= 0 && p.Bytes < 1<<48
}
