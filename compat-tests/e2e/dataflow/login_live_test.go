// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs a dataflow in a cluster whose ZooKeeper server requires a login.

package dataflow

import (
	"testing"

	"github.com/gust-stream/gust/compat-tests/e2e/dataflow/rig"
)

func TestExactUnderAZooKeeperLogin(t *testing.T) {
	c := rig.Start(t, rig.Options{Supervisors: []string{"one", "two"}, More: []string{
		"storm.zookeeper.auth.scheme: digest", `storm.zookeeper.auth.payload: "daemons:sesame"`, "gust.zookeeper.login.required: true",
	}})
	j := submit(t, c, "sums", "", "-c", "executor.metrics.frequency.secs=1")
	j.progress()
	j.Await("statistics on Storm's page", func() bool { return j.emitted() > 0 })
	j.expectExact()
}
