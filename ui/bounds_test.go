// SPDX-License-Identifier: Apache-2.0

// This file tests the bound on the cached confs.

package ui

import (
	"fmt"
	"strings"
	"testing"
)

func TestCachedConfsAreBounded(t *testing.T) {
	t.Parallel()
	const fit = 8
	var c confs
	for i := range fit + 1 {
		if _, err := c.read(fmt.Sprintf(`{"n": %d}`, i) + strings.Repeat(" ", maxConfBytes/fit)); err != nil {
			t.Fatal(err)
		}
	}
	if len(c.known) >= fit {
		t.Errorf("%d confs are cached, want fewer than %d", len(c.known), fit)
	}
}
