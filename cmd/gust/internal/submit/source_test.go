// SPDX-License-Identifier: Apache-2.0

package submit

import (
	"strings"
	"testing"
)

func TestAProgramsMistakesAreNotCutSilently(t *testing.T) {
	t.Parallel()
	dozen := "first\n" + strings.Repeat("mistake\n", 10) + "last"
	if got := lastLines(dozen + "\n"); got != "\n"+dozen {
		t.Errorf("of 12 lines, got %q", got)
	}
	got := lastLines("first\n" + strings.Repeat("mistake\n", 58) + "last\n")
	if want := "\n(the last 50 of 60 lines)\n" + strings.Repeat("mistake\n", 49) + "last"; got != want {
		t.Errorf("of 60 lines, got %q", got)
	}
}
