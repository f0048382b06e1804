// SPDX-License-Identifier: Apache-2.0

// This file checks whether the tasks of keys confirm the order of their values.
//
// The hash of a list multiplies by 31, so with two tasks every order gives the same task, and with a few other numbers some orders do.

package rescale

import (
	"fmt"
	"slices"
	"strings"
)

// maxOrdered is the number of a key's values whose order is checked.
const maxOrdered = 8

// checkOrder refuses keys whose values may have another order than the grouping's.
func (r *run) checkOrder(c *change, keys sample, p *placer) error {
	if r.TrustKeys || keys.confirmOrder(p) {
		return nil
	}
	fields := "the grouped fields"
	if layout := p.format.layout; layout != nil {
		fields = strings.Join(layout.fields, ", ")
	}
	return fmt.Errorf("its %d tasks cannot show in which order a key has its values; if each key is the list of %s, in this order, add --trust-keys",
		c.From, fields)
}

// confirmOrder reports false if the keys would be on the same tasks with two of their values swapped, but would then move to others.
func (s sample) confirmOrder(p *placer) bool {
	if !p.format.fields {
		return true
	}
	tasks, err := s.fit(p)
	if err != nil {
		return true
	}
	for j := range maxOrdered {
		for i := range j {
			others, err := s.fit(p.swapping(i, j))
			if err == nil && !slices.Equal(tasks, others) {
				return false
			}
		}
	}
	return true
}

// swapping returns a placer that takes the values i and j of each key for each other, where i is the lower index.
func (p *placer) swapping(i, j int) *placer {
	swapped := *p
	if p.format.integers != nil { // It must not learn their size from a wrong order.
		swapped.format.integers = &integerBits{}
		swapped.format.integers.Store(p.format.integers.Load())
	}
	swapped.decode = func(key []byte) (any, error) {
		value, err := p.decode(key)
		if values, _ := value.([]any); j < len(values) {
			values[i], values[j] = values[j], values[i]
		}
		return value, err
	}
	return &swapped
}
