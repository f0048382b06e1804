// SPDX-License-Identifier: Apache-2.0

// This file tests the comparison of what two spouts read.

package kafkaspout

import (
	"slices"
	"testing"
)

func TestSourcesShareATopicOnlyIfNothingTellsThemApart(t *testing.T) {
	own, _ := ParseSource("gust source: one clicks=a views=b\n")
	for text, want := range map[string][]string{
		"gust source: one clicks=a views=b": {"clicks", "views"},
		"gust source: one clicks= orders=":  {"clicks"},
		"gust source: one clicks=c views=d": nil,
		"gust source: two clicks= views=":   nil,
	} {
		other, is := ParseSource(text)
		if got := own.Shared(other); !is || !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", text, got, want)
		}
	}
	if _, is := ParseSource("java.lang.RuntimeException: gust source: one"); is {
		t.Error("an error is taken for a notice")
	}
}
