// SPDX-License-Identifier: Apache-2.0

// This file tests how long the record of a superseded daemon is kept.

package claim

import (
	"testing"
	"time"
)

func TestTheRecordOfASupersededDaemonLastsAWeek(t *testing.T) {
	t.Parallel()
	now := time.Now()
	d := &DuplicateError{Superseded: true, Time: now.UnixMilli()}
	for _, age := range []time.Duration{supersededKept - time.Second, supersededKept + time.Second} {
		if expired := d.expired(now.Add(age)); expired != (age > supersededKept) {
			t.Errorf("expired after %v: %t", age, expired)
		}
	}
}
