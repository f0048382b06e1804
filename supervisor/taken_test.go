// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file tests a slot whose port another program has.

import (
	"net"
	"slices"
	"strconv"
	"testing"

	"github.com/gust-stream/gust/cluster"
)

func TestAPortThatAnotherProgramHasIsWithheldUntilItIsFree(t *testing.T) {
	t.Parallel()
	site := newSite(t, 2, nil)
	taken := site.plan.Ports[0]
	other, err := net.Listen("tcp", "127.0.0.1:"+strconv.Itoa(taken))
	site.ok(err)
	defer func() { _ = other.Close() }()
	site.tell("die", true)
	sup, _ := site.start(nil)
	site.Nimbus.submit(topology, nil)
	site.assign(sup.ID(), topology, site.plan.Ports...)
	await := func(offered int, withheld []int64) {
		t.Helper()
		site.until("the entry has changed", func() bool {
			info, err := site.State.Supervisor(t.Context(), sup.ID())
			return err == nil && info != nil && len(info.Meta) == offered && slices.Equal(cluster.WithheldPorts(info), withheld)
		})
	}
	await(1, []int64{int64(taken)})
	site.Nimbus.set(topology, nil)
	site.ok(other.Close())
	await(2, nil)
}
