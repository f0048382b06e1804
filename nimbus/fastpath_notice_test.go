// SPDX-License-Identifier: Apache-2.0

// The notice of a worker that has turned its fast path off.

package nimbus_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

func TestAFastPathThatHasTurnedItselfOffIsANotice(t *testing.T) {
	t.Parallel()
	u := startUpdated(t)
	notice := &storm.ErrorInfo{Error: "gust fast path: its Storm lacks a method\n", Host: new("one"), Port: new(int32(6700))}
	if err := u.State.AddError(t.Context(), u.first, topology.SystemID, notice, 10); err != nil {
		t.Fatal(err)
	}
	c := u.Client(t)
	isNotice := func(p monitor.Problem) bool {
		return p.Kind == "fast-path-off" && strings.HasSuffix(p.Why, "one:6700 has turned it off, because its Storm lacks a method")
	}
	nimbustest.Until(t, "the topology has the notice", func() bool {
		flow, err := monitor.GetFlow.Ask(t.Context(), c, monitor.Query{ID: u.first})
		return err == nil && slices.ContainsFunc(flow.Problems, isNotice)
	})
}
