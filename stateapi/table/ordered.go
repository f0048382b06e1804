// SPDX-License-Identifier: Apache-2.0

// This file makes room for keys that arrive in the order of their hashes, as when one state is copied into another.
//
// A key's place in a segment follows from its hash, so such keys crowd one part of a segment that is sized for their number, and each
// search passes them all. The segment is therefore split and sized as if its whole range were as dense as that part, which it will be.

package table

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/segment"
)

const (
	// Densities are measured over at least minCrowd and at most maxCrowd neighbouring keys.
	minCrowd, maxCrowd = 96, 512
	// densityMargin allows for the error of that measurement.
	densityMargin = 1.15
	// maxSpreadDepth keeps a few keys with chosen hashes from causing a huge directory.
	maxSpreadDepth = 18
)

// front is where keys were added last.
type front struct {
	last, before uint64 // hashes
	// roomy is a hash in the segment that spread has enlarged last, or 0.
	roomy uint64
}

// near reports whether the last two keys lie within an eighth of a segment's range from hash.
func (f *front) near(hash uint64, depth uint8) bool {
	return max(hash, f.last, f.before)-min(hash, f.last, f.before) < math.MaxUint64>>depth>>3
}

// spread makes room around hash if the keys of its full segment are crowded, and reports whether the table may have changed.
func (t *Table) spread(hash uint64, seg []byte) (bool, error) {
	if segment.Entries(seg) < minCrowd || !t.front.near(hash, segment.Depth(seg)) {
		return false, nil
	}
	if uneven, err := crowded(segment.Depth(seg), seg); !uneven || err != nil {
		return false, err
	}
	err := t.sizeForDensity(hash, seg)
	if e := t.entry(t.front.roomy); err == nil && t.front.roomy != 0 && e != 0 && e != t.entry(hash) {
		err = t.compact(e, t.segment(e)) // The keys have moved on, so its margin is not needed.
	}
	if t.front.roomy = hash; errors.Is(err, stateapi.ErrNoRoom) {
		err = nil // Ordinary growth needs less.
	}
	return true, err
}

func (t *Table) sizeForDensity(hash uint64, seg []byte) error {
	var s segment.Stats
	hashes := make([]uint64, 0, segment.Entries(seg))
	err := segment.Each(seg, func(key []byte, v segment.Value) bool {
		s.Add(len(key), len(v.Bytes), v.Flags)
		hashes = append(hashes, segment.Hash(key))
		return true
	})
	if err != nil {
		return fmt.Errorf("measure segment: %w", err)
	}
	slices.Sort(hashes)
	crowd, narrowest := min(len(hashes)*3/4, maxCrowd), uint64(math.MaxUint64)
	for i, h := range hashes[crowd:] {
		narrowest = min(narrowest, h-hashes[i])
	}
	for e := t.entry(hash); e != 0; e = t.entry(hash) {
		seg = t.segment(e)
		if entries := math.Ldexp(densityMargin*float64(crowd)/float64(narrowest), 64-int(depthOf(e))); entries <= segment.MaxEntries {
			if shape := segment.Choose(s.Scaled(int(entries) + 1)); shape.Length <= segment.SlotSize {
				_, err := t.rebuild(e, seg, shape)
				return err
			}
		}
		if depthOf(e) >= maxSpreadDepth {
			return nil
		}
		if err := t.split(e, seg); err != nil {
			return err
		}
	}
	return nil
}
