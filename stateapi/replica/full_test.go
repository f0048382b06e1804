// SPDX-License-Identifier: Apache-2.0

// This file tests when a replica host whose disk is full stays in the record.

package replica_test

import (
	"slices"
	"testing"

	"github.com/gust-stream/gust/stateapi/replica"
)

func TestAFullHostWaitsForItsSuccessorOnlyIfThePrimaryCanBuildOne(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		live []replica.Candidate
		kept bool
	}{
		"a current primary":          {[]replica.Candidate{{Peer: "a"}, {Peer: "b", Full: true, Legacy: true}, {Peer: "c", Legacy: true}}, true},
		"a legacy primary":           {[]replica.Candidate{{Peer: "a", Legacy: true}, {Peer: "b", Full: true}, {Peer: "c"}}, false},
		"a legacy primary, no room":  {[]replica.Candidate{{Peer: "a", Legacy: true}, {Peer: "b", Full: true}}, true},
		"a legacy primary, not full": {[]replica.Candidate{{Peer: "a", Legacy: true}, {Peer: "b"}, {Peer: "c"}}, true},
	} {
		w := stateOn(1, "a", "b")
		v := replica.View{Live: c.live, Home: "a", Copies: 1}
		next := w.Decide(v, nil)
		if slices.Contains(next.Config.Copies[0], "b") != c.kept || !c.kept && !next.Config.Names("c", 0) {
			t.Errorf("%s: %+v", name, next.Config)
		}
		if err := w.CheckCopies(next, v, nil); (err == nil) != c.kept {
			t.Errorf("%s: the check for lost copies gives %v", name, err)
		}
	}
}
