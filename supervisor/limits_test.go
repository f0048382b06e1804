// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file tests resource limits that cannot be enforced. limits_live_test.go tests them on the kernel.

import (
	"bytes"
	"runtime"
	"strings"
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
)

// playLoad makes a played worker use memory or CPU for as long as it is told to. It stops allocating at 1 GB, in case no limit holds.
func playLoad(told func(string) bool) {
	var held [][]byte
	for told("greedy") && len(held) < 256 {
		held = append(held, bytes.Repeat([]byte{1}, 4<<20))
	}
	runtime.KeepAlive(held)
	for told("busy") {
		runtime.Gosched()
	}
}

func TestLimitsThatCannotBeEnforcedAreReported(t *testing.T) {
	t.Parallel()
	site := newSite(t, 1, map[string]any{config.StormResourceIsolationPluginEnable: true, config.StormCgroupHierarchyDir: t.TempDir()})
	sup, _ := site.start(patient)
	site.Nimbus.submit(topology, nil)
	site.assign(sup.ID(), topology, site.plan.Ports[0])
	site.push(sup)
	site.oneWorker(true)
	site.until("the registration has the fault", func() bool {
		info, err := site.State.Supervisor(t.Context(), sup.ID())
		return err == nil && info != nil && strings.Contains(cluster.LimitsFault(info), "not a cgroup hierarchy")
	})
}
