// SPDX-License-Identifier: Apache-2.0

// This file keeps the buffer of a stream that may lose tuples within its size.

package border

import (
	"math/rand/v2"
	"time"

	"github.com/gust-stream/gust/federation/span"
)

// shedding is what an outlet remembers of it.
type shedding struct {
	tuples int64
	// second is the clock's last one in which tuples came, and closed says that they were shed.
	second int64
	closed bool
}

func (o *outlet) rule() span.Shed { return o.cfg.Span.Plan.Shed[o.way.Shed-1] }

// thin takes tuples from a heap or from the buffer. Their anchors stay, so that spouts do not send them again. The caller holds mu.
func (o *outlet) thin(h *heap, now time.Time) error {
	start, end := o.buffer.extent()
	fill, before := float64(end-start)/float64(o.cfg.Buffer), h.tuples
	switch o.rule().Policy {
	case span.Oldest:
		return o.shedOldest(start, end-min(end, uint64(o.cfg.Buffer)))
	case span.Newest:
		h.keep(func() bool { return fill < 1 })
	case span.Random:
		h.keep(func() bool { return rand.Float64() >= 2*fill-1 })
	case span.Window:
		if now.Unix() != o.shed.second {
			o.shed.second, o.shed.closed = now.Unix(), fill >= 1
		}
		h.keep(func() bool { return !o.shed.closed })
	}
	o.shed.tuples += int64(before - h.tuples)
	return nil
}

// shedOldest releases the batches that begin before a position, and some more, so that the disk is not read for each that comes.
func (o *outlet) shedOldest(start, before uint64) error {
	if before <= start {
		return nil
	}
	batches, err := o.buffer.read(nil, start, min(before+uint64(min(o.cfg.Buffer/8, mostRead)), start+bufferFile))
	if err != nil {
		return err
	}
	for _, b := range batches {
		old := heap{batch: b.Body}
		old.keep(func() bool { o.shed.tuples++; return false })
	}
	return o.buffer.release(batches[len(batches)-1].End)
}

// keep asks for each tuple whether it stays.
func (h *heap) keep(stays func() bool) {
	rest := h.batch
	for h.batch, h.tuples = h.batch[:0], 0; len(rest) > 0; {
		var c crossing
		next, _ := c.fromBatch(rest) // this gateway has written it
		if stays() {
			h.batch, h.tuples = append(h.batch, rest[:len(rest)-len(next)]...), h.tuples+1
		}
		rest = next
	}
}
