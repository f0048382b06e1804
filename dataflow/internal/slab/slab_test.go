// SPDX-License-Identifier: Apache-2.0

package slab

// This file tests that strings do not overlap, and that short ones share allocations.

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestStringsKeepTheirContents(t *testing.T) {
	for _, s := range []*Strings{nil, {}} {
		var got, want []string
		for i := range 10_000 {
			data := bytes.Repeat([]byte{byte(i)}, rand.IntN(blockBytes/3))
			got, want = append(got, s.CopyOf(data)), append(want, string(data))
			clear(data)
		}
		if !slices.Equal(got, want) {
			t.Error("a string has changed")
		}
	}
}

func TestShortStringsShareABlock(t *testing.T) {
	s, kept := new(Strings), make([]string, blockBytes/8)
	if allocations := testing.AllocsPerRun(10, func() {
		for i := range kept {
			kept[i] = s.CopyOf([]byte("12345678"))
		}
	}); allocations != 1 {
		t.Errorf("%d strings took %v allocations", len(kept), allocations)
	}
}
