// SPDX-License-Identifier: Apache-2.0

// This file tests the advice about classes that Kryo lacks.

package problems

import (
	"strings"
	"testing"
)

func TestKryoAdviceNamesWhatCanBeRegistered(t *testing.T) {
	t.Parallel()
	for lacking, want := range map[string]string{"a.B$C": "a.B$C", "a.B[]": "[La.B;", "long[][]": "[[J"} {
		if got := kryoAdvice("Class is not registered: " + lacking + "\nNote"); !strings.Contains(got, "the class "+want+"; add") {
			t.Errorf("%s gives %q", lacking, got)
		}
	}
}
