// SPDX-License-Identifier: Apache-2.0

// This file tests the REPLICAS column.

package statectl

import (
	"testing"

	"github.com/gust-stream/gust/cluster/stateview"
	"github.com/gust-stream/gust/stateapi/replica"
)

func TestDescribeReplicas(t *testing.T) {
	t.Parallel()
	two := map[string]int{"a": 16, "b": 16}
	for want, c := range map[string]*stateview.Replicas{
		"-":                                    nil,
		"none (replication is off)":            {},
		"1 replica on 2 supervisors":           {Wanted: 1, Complete: true, Nodes: two},
		"none; add 1 supervisor for 1 replica": {Wanted: 1, Lacking: 1},
		"being built":                          {Wanted: 2, Making: true, Nodes: two},
		"2 replicas on 2 supervisors; add 3 supervisors for 3-of-5": {Wanted: 5, Data: 3, Lacking: 3, Nodes: two},
		"unavailable: lost with a, b":                               {Wanted: 1, Missing: []replica.Peer{"a", "b"}},
	} {
		if got := describeReplicas(c); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
