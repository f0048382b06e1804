// SPDX-License-Identifier: Apache-2.0

// Tests of the refusals that concern states in other sites.

package replication

import (
	"errors"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestAMovedOperatorGetsAdviceThatADataflowCanFollow(t *testing.T) {
	t.Parallel()
	s := multisite.Submission{Home: "eu", Topology: "t", Sites: func(string) []string { return []string{"us"} }}
	moved := s.Check([]multisite.Holding{{Site: "asia", Home: "eu", Topology: "t", Component: "count", Tasks: 1, Histories: map[int32]uint64{0: 1}}})
	for _, dataflow := range []bool{false, true} {
		refusal, _ := errors.AsType[*storm.InvalidTopologyException](refuseMove("t", dataflow, moved))
		if text := refusal.Msg; !strings.Contains(text, "count, task 0, lies in site asia") ||
			strings.Contains(text, "Dataflow.Removed") != dataflow || strings.Contains(text, config.GustTopologySites) == dataflow {
			t.Error(text)
		}
	}
}
