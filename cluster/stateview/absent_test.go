// SPDX-License-Identifier: Apache-2.0

// This file tests which states stay listed for a supervisor that is down.

package stateview

import (
	"testing"

	"github.com/gust-stream/gust/stateapi/replica"
)

func TestOnlyStatesThatAreSafeOrRemovedAreObsolete(t *testing.T) {
	t.Parallel()
	here, elsewhere := replica.Config{Epoch: 1, Owner: "down"}, replica.Config{Epoch: 2, Owner: "up"}
	for name, c := range map[string]struct {
		record *replica.SetRecord
		want   bool
	}{
		"without a record":          {nil, false},
		"not recovered":             {&replica.SetRecord{Config: here, Copies: 1}, false},
		"started empty elsewhere":   {&replica.SetRecord{Config: elsewhere}, false},
		"recovered elsewhere":       {&replica.SetRecord{Config: elsewhere, Copies: 1}, true},
		"listed as lost":            {&replica.SetRecord{Config: here, Missing: []replica.Peer{"down"}}, true},
		"removed, without replicas": {&replica.SetRecord{Discarded: []replica.History{{}}}, true},
	} {
		if got := obsolete(c.record, "down"); got != c.want {
			t.Errorf("%s: obsolete is %t", name, got)
		}
	}
}
