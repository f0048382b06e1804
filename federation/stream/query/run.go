// SPDX-License-Identifier: Apache-2.0

// This file runs a stream's rows through a query, and sheds rows under overload.

package query

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"math"
	"slices"

	"github.com/cespare/xxhash/v2"
)

// Row holds the values of a stream's fields, followed by those of RowField and TimeField. Times never decrease from one row
// to the next.
type Row []any

func (r Row) number() int64 { return as[int64](r[len(r)-2]) }

func (r Row) time() int64 { return as[int64](r[len(r)-1]) }

// random returns a pseudo-random number in [0, 1), a different one for each value of draw. It depends on nothing else but
// the row's number, so it is the same after a resume and reveals none of the row's values.
func (r Row) random(draw byte) float64 {
	raw := [9]byte{8: draw}
	binary.LittleEndian.PutUint64(raw[:], uint64(r.number()))
	return float64(xxhash.Sum64(raw[:])>>11) / (1 << 53)
}

// Run is a running query for one subscriber.
type Run struct {
	// Schema is the schema of the results.
	Schema Schema

	query        Query
	where        []condition
	columns      []column
	shed         Shedding
	priority     int
	windowMillis int64 // window length in milliseconds, or 0 without windows

	next   int64 // the first row that was not fed
	window window
	begun  bool // a window has been opened
	ready  []result
}

// result is a row for the subscriber, with the row number at which a new Run must start to produce it again.
type result struct {
	row  json.RawMessage
	from int64
}

// Feed processes the next rows of a stream that currently ends before the row end, and returns how many it shed. The caller
// must call Pass afterwards.
func (r *Run) Feed(rows []Row, end int64) (shed int64) {
	if len(rows) == 0 {
		return 0
	}
	wanted := slices.DeleteFunc(slices.Clone(rows), func(row Row) bool { return !r.wants(row) })
	// Estimate the backlog from the fraction of these rows that match, so that a selective filter loses nothing even if it
	// is far behind.
	fraction := float64(len(wanted)) / float64(len(rows))
	overload := func(at Row) float64 { return fraction * float64(end-at.number()) / float64(r.shed.Above) }
	if (r.shed.By == ShedRandom || r.shed.By == ShedPriority) && overload(rows[0]) > 1 {
		keep := max(1, int(math.Round(float64(len(wanted))/overload(rows[0]))))
		shed = int64(len(wanted) - keep)
		wanted = r.best(wanted, keep)
	}
	for _, row := range wanted {
		r.closeBefore(row.time())
		if r.windowMillis > 0 && !r.window.open {
			r.window = window{open: true, start: row.time() - row.time()%r.windowMillis, from: row.number()}
			// The first window is never shed, because the subscriber may have received part of it before a resume.
			r.window.shed = r.begun && r.shed.By == ShedWindow && overload(row) > 1
			r.begun = true
		}
		switch {
		case r.window.shed:
			shed++
		case r.query.Window > 0:
			r.aggregate(row)
		default:
			values := make([]any, len(r.columns))
			for i, c := range r.columns {
				values[i] = row[c.at]
			}
			r.ready = append(r.ready, result{encode(values), row.number()})
		}
	}
	return shed
}

func encode(values []any) json.RawMessage {
	text, _ := json.Marshal(values) // Strings, booleans and finite numbers always encode.
	return text
}

func (r *Run) wants(row Row) bool {
	unit := row.number()
	if r.windowMillis > 0 {
		unit = row.time() / r.windowMillis
	}
	if unit%max(r.query.Parts, 1) != r.query.Part || r.query.Sample > 0 && row.random(0) >= r.query.Sample {
		return false
	}
	return !slices.ContainsFunc(r.where, func(c condition) bool {
		return row[c.at] == nil || !c.holds[compare(row[c.at], c.value)+1]
	})
}

// best returns the n rows that survive shedding, in stream order.
func (r *Run) best(rows []Row, n int) []Row {
	slices.SortFunc(rows, func(a, b Row) int {
		if r.shed.By == ShedPriority && a[r.priority] != b[r.priority] {
			return compare(b[r.priority], a[r.priority])
		}
		return cmp.Compare(a.random(1), b.random(1))
	})
	slices.SortFunc(rows[:n], func(a, b Row) int { return cmp.Compare(a.number(), b.number()) })
	return rows[:n]
}

// Pass declares that no row with a number before next, or a time before now, will be fed from here on. This may close the
// current window.
func (r *Run) Pass(next, now int64) {
	r.next = next
	r.closeBefore(now)
}

// Ready returns the number of results that are waiting.
func (r *Run) Ready() int { return len(r.ready) }

// Take removes and returns up to n results. It stops once they total size bytes or more.
func (r *Run) Take(n, size int) (rows []json.RawMessage) {
	for len(rows) < n && len(r.ready) > 0 && size > 0 {
		rows = append(rows, r.ready[0].row)
		size -= len(r.ready[0].row)
		r.ready[0] = result{}
		r.ready = r.ready[1:]
	}
	return rows
}

// Resume returns the row at which a new Run must start to produce every result that has not been taken.
func (r *Run) Resume() int64 {
	switch {
	case len(r.ready) > 0:
		return r.ready[0].from
	case r.window.shed || len(r.window.groups) > 0:
		return r.window.from
	}
	return r.next
}
