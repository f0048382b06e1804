// SPDX-License-Identifier: Apache-2.0

// This file applies requests to the metadata of one replica.

package peer

import (
	"fmt"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// apply applies a request to one replica's metadata, and returns the replica's verdict. own says where the journal has this shard's part of
// the request's batch.
func (s *hostedShard) apply(h head, it item, own part) (v replica.Verdict, err error) {
	v = replica.Refused
	before := s.Position
	switch h.Kind {
	case kindAppend:
		var e replica.Effect
		v, e = s.Append(it.Epoch, h.Record, it.Previous)
		s.applyEffect(it.Shard, before, e)
		switch {
		case e.Keep && h.Record.Kind == replica.Prepare:
			s.Prepared = own
		case e.Keep:
			s.Written = own
		}
	case kindSync:
		var e replica.Effect
		v, e = s.Sync(it.Epoch, it.Position, it.Current)
		s.applyEffect(it.Shard, before, e)
	case kindInstall:
		if s.Install(it.Epoch, it.Position) {
			v = replica.Taken
			*s = hostedShard{Replica: s.Replica, Floor: it.Position.Level(), Base: h.Base, BaseBytes: it.Bytes}
			if it.Position.Pending.Number != 0 {
				s.Prepared = own
			}
		}
	case kindStage:
		// A piece is staged even if it comes from an older epoch than the replica has seen. An old primary's piece does no harm, and the
		// current primary's changes may have brought a newer epoch while its piece was in transit.
		s.Seal(it.Epoch)
		v, it.Piece.File = replica.Taken, h.Base
		s.Stage(it.Piece)
	case kindAnchor:
		v = s.anchor(it)
	case kindReplace:
		v = s.replace(it, own)
	case kindSpill:
		v = s.spill(h.Base, it)
	case kindFetch:
		if s.Seal(it.Epoch) {
			v = replica.Taken
		}
	case kindCompact:
		if s.Base == h.Old && !s.Stripe.Coded() && it.Parts <= len(s.Tail) {
			for _, p := range s.Tail[:it.Parts] {
				s.Floor = s.Floor.With(p.Level)
			}
			v = replica.Taken
			s.Base = h.Base
			s.BaseBytes = it.Bytes
			s.Tail = append([]part(nil), s.Tail[it.Parts:]...) // A copy frees the memory of the merged parts.
		}
	case kindCarry:
		for _, x := range []struct {
			record replica.Change
			part   *part
		}{{s.Pending, &s.Prepared}, {s.Writing, &s.Written}} {
			if x.record.Number != 0 && x.record.Number == h.Record.Number {
				v, *x.part = replica.Taken, own
			}
		}
	default:
		err = fmt.Errorf("message %q: %w", h.Kind, stateapi.ErrCorrupt)
	}
	return v, err
}

// applyEffect carries out what the rules have decided for the replica's undecided parts: it appends the applied parts to the tail, and
// drops the forgotten parts. before is the position that the replica had.
func (s *hostedShard) applyEffect(shard int, before replica.Position, e replica.Effect) {
	if shard == 0 {
		s.Finals = s.Finals.After(before, e)
	}
	for _, x := range []struct {
		step  replica.Step
		part  *part
		level replica.Level
	}{
		{e.Writing, &s.Written, replica.Level{Written: s.Position.Written}},
		{e.Pending, &s.Prepared, replica.Level{Committed: s.Committed}},
	} {
		if x.step == replica.Apply && x.part.Size != emptyPart {
			x.part.Level = x.level
			s.Tail = append(s.Tail, *x.part)
		}
		if x.step != replica.Leave {
			*x.part = part{}
		}
	}
}

// undecided returns the parts of the pending Prepare and of the Write that is not final.
func (s *hostedShard) undecided() []undecidedPart {
	var all []undecidedPart
	for _, x := range []undecidedPart{{s.Writing, s.Written}, {s.Pending, s.Prepared}} {
		if x.record.Number != 0 {
			all = append(all, x)
		}
	}
	return all
}

// undecidedPart is an undecided change, with this shard's part of it.
type undecidedPart struct {
	record replica.Change
	part   part
}

// tailBytes returns the total size of the parts in the tail.
func (s *hostedShard) tailBytes() (n int64) {
	for _, p := range s.Tail {
		n += int64(p.Size)
	}
	return n
}
