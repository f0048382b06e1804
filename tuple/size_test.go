// SPDX-License-Identifier: Apache-2.0

package tuple

import (
	"strings"
	"testing"
)

func TestSizeFindsLargeValuesWhereverTheyAre(t *testing.T) {
	t.Parallel()
	const large = 500_000
	text := strings.Repeat("x", large)
	for name, value := range map[string]any{
		"string": text, "bytes": []byte(text), "numbers": make([]float64, large/8), "list": []any{1, []string{text}},
		"map": map[string]any{"page": map[any]any{1: text}}, "struct": &struct{ Raw []byte }{[]byte(text)},
	} {
		if got := (&Tuple{Values: []any{value}}).Size(); got < large || got > large+1000 {
			t.Errorf("%s: %d bytes", name, got)
		}
	}
	circle := []any{nil}
	circle[0] = circle
	if got := (&Tuple{Values: circle}).Size(); got > 1000 {
		t.Errorf("a list that contains itself: %d bytes", got)
	}
}
