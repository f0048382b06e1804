// SPDX-License-Identifier: Apache-2.0

package conformtest

import (
	"errors"
	"math/big"
	"strings"
	"testing"
	"time"
)

// changed applies a fault to each leaf and field of a tree.
func changed(tree any, fault func(any) any) any {
	switch tree := tree.(type) {
	case []any:
		for i := range tree {
			tree[i] = changed(tree[i], fault)
		}
	case map[string]any:
		for key := range tree {
			tree[key] = changed(tree[key], fault)
		}
	}
	return fault(tree)
}

func on[T any](fault func(T) any) func(any) any {
	return func(value any) any {
		if typed, ok := value.(T); ok {
			return fault(typed)
		}
		return value
	}
}

func findingsOf(t *testing.T, carry func(*Case, *Record)) []string {
	t.Helper()
	findings, _ := Connector{Carry: func(_ *testing.T, cases []*Case) {
		for _, c := range cases {
			for _, r := range c.Records {
				carry(c, r)
			}
		}
	}}.run(t, 1, 40)
	return findings
}

func TestTheSuiteFindsFaults(t *testing.T) {
	if findings := findingsOf(t, func(_ *Case, r *Record) { r.Read(r.Value) }); findings != nil {
		t.Fatal(findings)
	}
	for name, fault := range map[string]func(any) any{
		"nanoseconds are dropped":  on(func(at time.Time) any { return at.Truncate(time.Microsecond) }),
		"a text is repaired":       on(func(text string) any { return strings.ToValidUTF8(text, "?") }),
		"a double becomes a float": on(func(x float64) any { return float64(float32(x)) }),
		"an integer passes through a double": on(func(n *big.Rat) any {
			if x, _ := n.Float64(); n.IsInt() {
				return new(big.Rat).SetFloat64(x)
			}
			return n
		}),
		"a part of a key is lost": on(func(fields map[string]any) any {
			delete(fields, "page")
			return fields
		}),
	} {
		if findingsOf(t, func(_ *Case, r *Record) { r.Saw("a reader", changed(r.Want(), fault)) }) == nil {
			t.Errorf("not found: %s", name)
		}
	}
	for name, carry := range map[string]func(*Case, *Record){
		"nothing is read":       func(*Case, *Record) {},
		"all types are refused": func(c *Case, _ *Record) { c.Refusal = errors.New("field F1: no") },
		"no record is named": func(c *Case, r *Record) {
			r.Read(r.Value)
			c.Records[1].Err = errors.New("no")
		},
	} {
		if findingsOf(t, carry) == nil {
			t.Errorf("not found: %s", name)
		}
	}
}
