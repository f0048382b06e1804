// SPDX-License-Identifier: Apache-2.0

package helpers

// This file holds the merges sum, min and max.

import (
	"fmt"
	"math"
	"slices"

	"github.com/gust-stream/gust/topology"
)

// Totals merges one stream of one task. For each key, it keeps the last value of every instance that has emitted the key. A restarted
// helper counts as a new instance, so what it had counted before stays in the total.
type Totals struct {
	merge topology.Merge
	value int
	key   []int
	text  []byte // scratch
	parts map[string]*[]part
}

// Mark identifies an emitted value. Life identifies one run of a helper instance, and is 0 for the task itself. Number increases within a
// run.
type Mark struct{ Life, Number int64 }

type part struct {
	Mark
	value any
}

// NewTotals returns the Totals for a stream with these fields, or nil if its tuples need no merging.
func NewTotals(c topology.Helpers, fields []string) *Totals {
	t := &Totals{merge: c.Merge, value: slices.Index(fields, c.Value), parts: map[string]*[]part{}}
	if !c.Merge.Folds() || t.value < 0 {
		return nil
	}
	for _, field := range c.Key {
		t.key = append(t.key, slices.Index(fields, field))
	}
	return t
}

// Keys returns how many keys it holds.
func (t *Totals) Keys() int { return len(t.parts) }

// Check refuses a tuple whose value cannot be merged.
func (t *Totals) Check(values []any) error {
	if _, ok := number(values[t.value]); !ok {
		return fmt.Errorf("merge %s takes a float or an integer of up to 64 bits, not a %T", t.merge, values[t.value])
	}
	return nil
}

// Add takes a tuple that has passed Check, and returns it with the total in place of its value. It does not modify values. A duplicate or
// an outdated tuple changes no total.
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
