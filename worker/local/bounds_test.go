// SPDX-License-Identifier: Apache-2.0

// This file tests the bound on the errors of a local run.

package local

import (
	"fmt"
	"testing"
)

func TestErrorsAreBounded(t *testing.T) {
	t.Parallel()
	var l errorList
	for i := range maxErrors + 1 {
		l.add("bolt", 1, fmt.Errorf("error %d", i))
	}
	if len(l.order) != maxErrors || len(l.known) != maxErrors {
		t.Errorf("%d errors are listed and %d are known, want %d", len(l.order), len(l.known), maxErrors)
	}
}
