// SPDX-License-Identifier: Apache-2.0

// This file tests the comparison of a state's starts with the progress of a remote replica.

package replica_test

import (
	"testing"

	"github.com/gust-stream/gust/stateapi/replica"
)

func TestARecordLacksOnlyChangesThatTheNextPrimaryDidNotFind(t *testing.T) {
	t.Parallel()
	sender := replica.Start{At: 100, Found: 5}
	for name, c := range map[string]struct {
		starts []replica.Start
		lacks  bool
	}{
		"the same primary":                      {[]replica.Start{{At: 50}, sender}, false},
		"a restart":                             {[]replica.Start{sender, {At: 200, Found: 20}}, false},
		"a restart after more changes":          {[]replica.Start{sender, {At: 200, Found: 30}}, false},
		"a backup made under the sender":        {[]replica.Start{sender, {At: 200, Found: 19}}, true},
		"a backup made before the sender":       {[]replica.Start{{At: 50}, {At: 200, Found: 5}}, true},
		"a backup, more changes, and a restart": {[]replica.Start{{At: 50}, {At: 200, Found: 5}, {At: 300, Found: 99}}, true},
		"a backup of only the cluster state":    {[]replica.Start{{At: 50}, {At: 200, Found: 20}}, false},
		"a predecessor whose clock is ahead":    {[]replica.Start{{At: 150}, sender}, false},
		"a successor whose clock is behind":     {[]replica.Start{sender, {At: 90, Found: 19}}, true},
		"a release without starts":              {nil, false},
	} {
		if got := (replica.SetRecord{Starts: c.starts}).Lacks(replica.Progress{Start: sender, Done: 20}); got != c.lacks {
			t.Errorf("after %s, Lacks is %t, want %t", name, got, c.lacks)
		}
	}
}
