// SPDX-License-Identifier: Apache-2.0

// This file aggregates over tumbling windows.

package query

import "math"

// mostHeld bounds the bytes of a window's groups, roughly. A window that has more is given out in several parts.
const mostHeld = 4 << 20

// window is the one that rows are in at present.
type window struct {
	open, shed  bool
	start, from int64 // its time, and its first row that is not in a result yet
	groups      [][]cell
	byKey       map[string][]cell
	held        int
}

// cell is one field of a group, and how many values went into it.
type cell struct {
	value any
	n     int64
}

func (r *Run) gather(row Row) {
	w, own := &r.window, len(row)-2
	if w.held > mostHeld {
		r.giveOut()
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
		w.byKey[string(key)], w.groups, w.held = group, append(w.groups, group), w.held+2*len(key)+32*len(group)+100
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
	switch c.n++; {
	case function == "count":
	case c.n == 1, function == "min" && compare(value, c.value) < 0, function == "max" && compare(value, c.value) > 0:
		c.value = value
	case function == "sum", function == "avg":
		c.value = sum(c.value, value)
	}
}

// sum is nil from when it does not fit its type.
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
	if r.window.open && now >= r.window.start+r.span {
		r.giveOut()
		r.window = window{}
	}
}

func (r *Run) giveOut() {
	w, values := &r.window, make([]any, len(r.columns))
	for _, group := range w.groups {
		for i, c := range r.columns {
			values[i] = group[i].result(c.function)
		}
		r.ready = append(r.ready, result{encode(values), w.from})
	}
	w.groups, w.byKey, w.held = nil, nil, 0
}
