// SPDX-License-Identifier: Apache-2.0

//go:build live

package doctor

import (
	"fmt"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestStockCluster(t *testing.T) {
	cluster := gustcluster.NewStock(t, "storm.scheduler: org.apache.storm.scheduler.resource.ResourceAwareScheduler",
		"supervisor.memory.capacity.mb: 20000.0", "supervisor.cpu.capacity: 2000.0", "topology.component.resources.onheap.memory.mb: 16.0")
	start(t, cluster, []string{"WordCount", "plain", "topology.workers=1"}, []string{"PythonWordCount", "python", "topology.workers=1", "topology.worker.receiver.thread.count=3"})
	r := examineRunning(t, cluster)
	r.want(t, works, "Nimbus", "Apache Storm at ")
	r.want(t, works, "storm.scheduler", "")
	r.want(t, works, "supervisor on localhost", "Storm "+testbed.Version)
	r.want(t, works, "plain", "ACTIVE")
	r.want(t, differs, "python", "without effect in gust: topology.worker.receiver.thread.count")
	r.want(t, works, "ZooKeeper", "1 of 1")
	r.want(t, differs, fmt.Sprint("port ", cluster.NimbusPort), "a daemon of Apache Storm")
	if r.status != 0 || r.Counts["blocks"] != 0 {
		t.Errorf("exit status %d with %d findings that block", r.status, r.Counts["blocks"])
	}
	checkFields(t, cluster)
}
