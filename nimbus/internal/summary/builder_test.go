// SPDX-License-Identifier: Apache-2.0

package summary_test

import (
	"testing"
	"time"

	"github.com/gust-stream/gust/nimbus/internal/parttest"
	"github.com/gust-stream/gust/nimbus/internal/summary"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/thrift/storm"
)

type twoReplicas struct{}

func (twoReplicas) Replicas([]string) int { return 2 }

func TestCluster(t *testing.T) {
	t.Parallel()
	m, _ := parttest.Model()
	now := time.Now()
	started := int32(now.Unix() - 7)
	m.SetNimbuses([]*storm.NimbusSummary{{Host: "n", Port: 66, UptimeSecs: started}, {Host: "n", Port: 6627, UptimeSecs: started}}, "n:6627:6628")
	b := &summary.Builder{Model: m, Blobs: twoReplicas{}, Now: func() time.Time { return now }}
	got := b.Cluster()
	if s := got.Supervisors; len(s) != 2 || s[0].Host != "host-a" || s[0].NumUsedWorkers != 1 || s[1].NumUsedWorkers != 0 {
		t.Errorf("the supervisors are %v", s)
	}
	if s := got.Topologies; len(s) != 1 || s[0].Name != "wc" || s[0].NumTasks != 1 || s[0].GetReplicationCount() != 2 {
		t.Errorf("the topologies are %v", s)
	}
	if s := got.Nimbuses; len(s) != 2 || s[0].IsLeader || !s[1].IsLeader || s[1].UptimeSecs != 7 {
		t.Errorf("the Nimbuses are %v", s)
	}
}

func TestOwners(t *testing.T) {
	t.Parallel()
	m, running := parttest.Model()
	running.Base.Owner = new("bob")
	b := &summary.Builder{Model: m, Blobs: twoReplicas{}, Now: time.Now}
	pools := scheduler.Pools{"ann": {scheduler.PoolMemory: 512}}
	if s := b.Owners("", pools); len(s) != 2 || s[0].GetMemoryGuaranteeRemaining() != 512 || s[1].Owner != "bob" || s[1].GetTotalTasks() != 1 {
		t.Errorf("all owners are %v", s)
	}
	if s := b.Owners("carl", pools); len(s) != 1 || s[0].Owner != "carl" || s[0].GetTotalTopologies() != 0 {
		t.Errorf("an owner without topologies gets %v", s)
	}
}
