// SPDX-License-Identifier: Apache-2.0

// This file shows that the schedules notice a Nimbus which gives up a copy.

package replicasim

import (
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/stateapi/replica"
)

// decision stands for replica.SetRecord.Decide.
type decision func(w replica.SetRecord, v replica.View, reports []replica.Report) replica.SetRecord

func TestACopyThatIsGivenUpIsNoticed(t *testing.T) {
	for name, careless := range map[string]decision{
		"a task takes the place of its replica at once": func(w replica.SetRecord, v replica.View, reports []replica.Report) replica.SetRecord {
			v.Live = slices.Clone(v.Live)
			for i := range v.Live {
				v.Live[i].Suspect = true
			}
			return w.Decide(v, reports)
		},
		"a piece on a full disk is dropped at once": func(w replica.SetRecord, v replica.View, reports []replica.Report) replica.SetRecord {
			if w.Config.Data > 0 && w.Config.Opened {
				v.Live = slices.DeleteFunc(slices.Clone(v.Live), func(c replica.Candidate) bool { return c.Full && c.Peer != w.Config.Owner })
			}
			return w.Decide(v, reports)
		},
		"a replica is dropped before its successor is complete": func(w replica.SetRecord, v replica.View, reports []replica.Report) replica.SetRecord {
			if w.Config.Opened && len(w.Config.Learners[0]) > 0 {
				w.Config.Copies = slices.Concat([][]replica.Peer{nil}, w.Config.Copies[1:])
			}
			return w.Decide(v, reports)
		},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(100) {
				if strings.Contains(play(seed, false, careless).problem, "complete copies") {
					return
				}
			}
			t.Error("no schedule has noticed it")
		})
	}
}
