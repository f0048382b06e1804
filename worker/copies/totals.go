// SPDX-License-Identifier: Apache-2.0

package copies

// This file holds the merges sum, min and max.

import (
	"fmt"
	"math"
	"slices"

	"github.com/gust-stream/gust/topology"
)

// Totals merges one stream of one task. It has, for each key, the last value of each who ever emitted it. A copy that has started anew counts as another,
// so what it had counted before stays counted.
type Totals struct {
	merge topology.Merge
	value int
	key   []int
	text  []byte // scratch
	parts map[string]*[]part
}

// Mark says whose an emit is: Life is 0 for the task itself, and Number grows within a life.
type Mark struct{ Life, Number int64 }

type part struct {
	Mark
	value any
}

// NewTotals is for a stream with these fields; nil if its tuples pass as they are.
func NewTotals(c topology.Copies, fields []string) *Totals {
	t := &Totals{merge: c.Merge, value: slices.Index(fields, c.Value), parts: map[string]*[]part{}}
	if !c.Merge.Folds() || t.value < 0 {
		return nil
	}
	for _, field := range c.Key {
		t.key = append(t.key, slices.Index(fields, field))
	}
	return t
}

// Check refuses a tuple whose value cannot be merged.
func (t *Totals) Check(values []any) error {
	if _, ok := number(values[t.value]); !ok {
		return fmt.Errorf("merge %s takes a float or an integer of up to 64 bits, not a %T", t.merge, values[t.value])
	}
	return nil
}

// Add takes a tuple that has passed Check, and gives it with the total for its value; values is not changed. One that comes again, or behind a later one,
// changes no total.
func (t *Totals) Add(from Mark, values []any) []any {
	t.text = appendKey(t.text[:0], values, t.key)
	parts := t.parts[string(t.text)]
	if parts == nil {
		parts = new([]part)
		t.parts[string(t.text)] = parts
	}
	i := slices.IndexFunc(*parts, func(p part) bool { return p.Life == from.Life })
	switch {
	case i < 0:
		*parts = append(*parts, part{from, values[t.value]})
	case from.Number > (*parts)[i].Number:
		(*parts)[i] = part{from, values[t.value]}
	}
	if len(*parts) == 1 && (*parts)[0].Mark == from {
		return values
	}
	total := (*parts)[0].value
	for _, p := range (*parts)[1:] {
		total = t.fold(total, p.value)
	}
	merged := slices.Clone(values)
	merged[t.value] = total
	return merged
}

func (t *Totals) fold(a, b any) any {
	m, mWhole := whole(a)
	n, nWhole := whole(b)
	x, _ := number(a)
	y, _ := number(b)
	exact := mWhole && nWhole
	if t.merge != topology.Sum {
		if less := exact && m < n || !exact && x < y; less == (t.merge == topology.Min) {
			return a
		}
		return b
	}
	// A sum has the type that receivers are used to, as long as it fits.
	switch a.(type) {
	case int:
		if exact {
			return int(m + n)
		}
	case int32:
		if sum := m + n; exact && sum >= math.MinInt32 && sum <= math.MaxInt32 {
			return int32(sum)
		}
	case float32:
		return float32(x + y)
	}
	if exact {
		return m + n
	}
	return x + y
}

func whole(value any) (int64, bool) {
	switch v := value.(type) {
	case int64:
		return v, true
	case int32:
		return int64(v), true
	case int:
		return int64(v), true
	}
	return 0, false
}

func number(value any) (float64, bool) {
	switch v := value.(type) {
	case float64:
		return v, true
	case float32:
		return float64(v), true
	}
	n, ok := whole(value)
	return float64(n), ok
}
