// SPDX-License-Identifier: Apache-2.0

// This file tests what is picked out of the output of a main class.

package stormcmd

import (
	"fmt"
	"io"
	"testing"
)

func TestTheReasonForARefusalIsKeptApartFromItsStackTrace(t *testing.T) {
	t.Parallel()
	log := &submitLog{to: io.Discard}
	for _, piece := range []string{"12:00 ERROR o.a.s.StormSubmitter - Topology submission ", "exception: its group.id has changed\n\tat a.B.main\n"} {
		if _, err := fmt.Fprint(log, piece); err != nil {
			t.Fatal(err)
		}
	}
	if log.refusal != "its group.id has changed" {
		t.Errorf("the refusal is %q", log.refusal)
	}
}
