// SPDX-License-Identifier: Apache-2.0

package routing_test

// Tests of which changes of a bolt's inputs move its keys.

import (
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/format/routing"
)

// inputs reads descriptions such as "source: shop item / shop", which have the stream's fields, and then the grouped ones or a kind.
func inputs(text string) (all routing.Inputs) {
	for one := range strings.SplitSeq(text, ";") {
		from, rest, _ := strings.Cut(one, ":")
		declared, by, _ := strings.Cut(rest, "/")
		in := routing.Input{From: strings.TrimSpace(from), Kind: strings.TrimSpace(by), Declared: strings.Fields(declared)}
		in.At = routing.Positions(strings.Fields(by), in.Declared)
		if in.At != nil {
			in.Kind = routing.ByFields
			in.Fields = strings.Fields(by)
		}
		all = append(all, in)
	}
	return all
}

func TestCompare(t *testing.T) {
	t.Parallel()
	for _, c := range [][3]string{
		{"a: x y / x y", "a: x y / x", "movable"},
		{"a: x y / x", "a: x y / x y", "movable"},
		{"a: x y / x y", "a: x y / y x", "movable"},
		{"a: x y / x y", "b: x y / y x", "movable"},
		{"a: x y / x y; c: k / shuffle", "a: x y / x; c: k / shuffle", "movable"},
		{"a: x y / x", "a: x y / y", "changed"},
		{"a: x y / x", "a: y x / y", "changed"},
		{"a: x y / x", "a: y / y", "changed"},
		{"a: x y / x", "b: y z / y", "changed"},
		{"a: x / x", "a: x / shuffle", "changed"},
		{"a: x / shuffle", "a: x / x", "changed"},
		{"a: x / x", "a: x / all", "changed"},
		{"a: x y / x y; b: x y / x y", "a: x y / x; b: x y / x y", "changed"},
		{"a: x y / x; b: y / y", "a: x y / y; b: y / y", "changed"},
		{"a: x y / x y; b: x / x", "c: x y / x; b: x / x", "changed"},
		{"a: k / shuffle; b: x / x", "c: x y / x; b: x / x", "same"},
		{"a: x y / x", "a: y x z / x", "same"},
		{"a: x y / x", "a: renamed y / renamed", "same"},
		{"a: x y / x", "b: x y / x", "same"},
		{"a: x / x", "a: x / x; b: k / k", "same"},
		{"a: x / x; b: k / k", "a: x / x", "same"},
		{"a: x / all", "a: x / x", "same"},
	} {
		got := "same"
		if change := routing.Compare(routing.Parse(inputs(c[0]).Text()), inputs(c[1])); change != nil {
			got = map[bool]string{true: "movable", false: "changed"}[change.Movable]
		}
		if got != c[2] {
			t.Errorf("%q to %q is %s, want %s", c[0], c[1], got, c[2])
		}
	}
	for _, unknown := range []string{"", `[{"from"`, `{"version":2}`} {
		if change := routing.Compare(routing.Parse(unknown), inputs("a: x / x")); change != nil {
			t.Errorf("%q gives %v", unknown, change)
		}
	}
}
