// SPDX-License-Identifier: Apache-2.0

// This file takes a stream's rows through a query, and sheds.

package query

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"math"
	"slices"

	"github.com/cespare/xxhash/v2"
)

// Row is the values of a stream's fields, then those of RowField and TimeField. Times never fall.
type Row []any

func (r Row) number() int64 { return as[int64](r[len(r)-2]) }

func (r Row) time() int64 { return as[int64](r[len(r)-1]) }

// lot stands in for chance, from 0 to 1. It follows from the row's number alone, so it is the same after a resume and tells of no value.
func (r Row) lot(draw byte) float64 {
	raw := [9]byte{8: draw}
	binary.LittleEndian.PutUint64(raw[:], uint64(r.number()))
	return float64(xxhash.Sum64(raw[:])>>11) / (1 << 53)
}

// Run is a query at work for one subscriber.
type Run struct {
	// Schema is that of the results.
	Schema Schema

	query    Query
	where    []condition
	columns  []column
	shed     Shedding
	priority int
	span     int64 // milliseconds of a window, 0 if there are none

	next   int64 // the first row that was not fed
	window window
	begun  bool // a window has been opened
	ready  []result
}

// result is a row for the subscriber, and where a Run has to start to make it again.
type result struct {
	row  json.RawMessage
	from int64
}

// Feed takes the next rows of a stream that ends before the row end, and says how many it shed. Pass follows it.
func (r *Run) Feed(rows []Row, end int64) (shed int64) {
	if len(rows) == 0 {
		return 0
	}
	wanted := slices.DeleteFunc(slices.Clone(rows), func(row Row) bool { return !r.wants(row) })
	// What waits is estimated by the rows at hand, so that a narrow filter far behind loses nothing.
	share := float64(len(wanted)) / float64(len(rows))
	overload := func(at Row) float64 { return share * float64(end-at.number()) / float64(r.shed.Above) }
	if (r.shed.By == ShedRandom || r.shed.By == ShedPriority) && overload(rows[0]) > 1 {
		keep := max(1, int(math.Round(float64(len(wanted))/overload(rows[0]))))
		shed, wanted = int64(len(wanted)-keep), r.best(wanted, keep)
	}
	for _, row := range wanted {
		if r.closeBefore(row.time()); r.span > 0 && !r.window.open {
			r.window = window{open: true, start: row.time() - row.time()%r.span, from: row.number()}
			// Of the first one, the subscriber may have a part from before a resume.
			r.window.shed, r.begun = r.begun && r.shed.By == ShedWindow && overload(row) > 1, true
		}
		switch {
		case r.window.shed:
			shed++
		case r.query.Window > 0:
			r.gather(row)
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
	text, _ := json.Marshal(values) // texts, truths and finite numbers
	return text
}

func (r *Run) wants(row Row) bool {
	unit := row.number()
	if r.span > 0 {
		unit = row.time() / r.span
	}
	if unit%max(r.query.Parts, 1) != r.query.Part || r.query.Sample > 0 && row.lot(0) >= r.query.Sample {
		return false
	}
	return !slices.ContainsFunc(r.where, func(c condition) bool { return row[c.at] == nil || !c.holds[compare(row[c.at], c.value)+1] })
}

// best are the n rows that stay, in their order.
func (r *Run) best(rows []Row, n int) []Row {
	slices.SortFunc(rows, func(a, b Row) int {
		if r.shed.By == ShedPriority && a[r.priority] != b[r.priority] {
			return compare(b[r.priority], a[r.priority])
		}
		return cmp.Compare(a.lot(1), b.lot(1))
	})
	slices.SortFunc(rows[:n], func(a, b Row) int { return cmp.Compare(a.number(), b.number()) })
	return rows[:n]
}

// Pass says that no row before next will be fed any more, and none with a time before now.
func (r *Run) Pass(next, now int64) {
	r.next = next
	r.closeBefore(now)
}

// Ready is how many results wait.
func (r *Run) Ready() int { return len(r.ready) }

// Take hands out up to n results, and stops after so many bytes.
func (r *Run) Take(n, size int) (rows []json.RawMessage) {
	for len(rows) < n && len(r.ready) > 0 && size > 0 {
		rows, size = append(rows, r.ready[0].row), size-len(r.ready[0].row)
		r.ready[0], r.ready = result{}, r.ready[1:]
	}
	return rows
}

// Resume is the row at which a new Run has to start so that nothing is lost that was not taken.
func (r *Run) Resume() int64 {
	switch {
	case len(r.ready) > 0:
		return r.ready[0].from
	case r.window.shed || len(r.window.groups) > 0:
		return r.window.from
	}
	return r.next
}
