// SPDX-License-Identifier: Apache-2.0

// This file aggregates over tumbling windows.

package query

import "math"

// maxHeld is the approximate limit on the bytes of a window's groups. A larger window is emitted in several parts.
const maxHeld = 4 << 20

// window is the window that is currently being filled.
type window struct {
	open, shed  bool
	start, from int64 // its start time, and its first row that is not in a result yet
	groups      [][]cell
	byKey       map[string][]cell
	held        int
}

// cell is one field of a group, with the number of values that were aggregated into it.
type cell struct {
	value any
	n     int64
}

func (r *Run) aggregate(row Row) {
	w, own := &r.window, len(row)-2
	if w.held > maxHeld {
		r.emitGroups()
		w.from = row.number()
	}
	var plain []any
	for _, c := range r.columns {
		if c.function == "" && c.at < own {
			plain = append(plain, row[c.at])
		}
	}
	key := encode(plain)
	group := w.byKey[string(key)]
	if group == nil {
		if w.byKey == nil {
			w.byKey = map[string][]cell{}
		}
		group = make([]cell, len(r.columns))
		w.byKey[string(key)] = group
		w.groups = append(w.groups, group)
		w.held += 2*len(key) + 32*len(group) + 100
	}
	for i, c := range r.columns {
		if c.function == "" && c.at == own+1 {
			group[i].value = w.start
		} else if row[c.at] != nil {
			group[i].add(c.function, row[c.at])
		}
	}
}

func (c *cell) add(function string, value any) {
	if n, whole := value.(int64); whole && function == "avg" {
		value = float64(n)
	}
	c.n++
	switch {
	case function == "count":
	case c.n == 1, function == "min" && compare(value, c.value) < 0, function == "max" && compare(value, c.value) > 0:
		c.value = value
	case function == "sum", function == "avg":
		c.value = sum(c.value, value)
	}
}

// sum returns a+b. It returns nil if the sum overflows its type, or if a is nil from an earlier overflow.
func sum(a, b any) any {
	switch a := a.(type) {
	case int64:
		if s := a + as[int64](b); (s > a) == (as[int64](b) > 0) {
			return s
		}
	case float64:
		if s := a + as[float64](b); !math.IsInf(s, 0) {
			return s
		}
	}
	return nil
}

func (c *cell) result(function string) any {
	switch {
	case function == "count":
		return c.n
	case function == "avg" && c.value != nil:
		return as[float64](c.value) / float64(c.n)
	}
	return c.value
}

func (r *Run) closeBefore(now int64) {
	if r.window.open && now >= r.window.start+r.windowMillis {
		r.emitGroups()
		r.window = window{}
	}
}

func (r *Run) emitGroups() {
	w, values := &r.window, make([]any, len(r.columns))
	for _, group := range w.groups {
		for i, c := range r.columns {
			values[i] = group[i].result(c.function)
		}
		r.ready = append(r.ready, result{encode(values), w.from})
	}
	w.groups, w.byKey, w.held = nil, nil, 0
}
