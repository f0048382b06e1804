// SPDX-License-Identifier: Apache-2.0

// This file tests what a restart of the state server leaves behind in the cluster state's client.

package statehost

import (
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/stateapi/server"
)

// countingCluster counts the subscriptions to new sessions.
type countingCluster struct {
	Cluster
	subscriptions int
}

func (c *countingCluster) Sessions() <-chan struct{} {
	c.subscriptions++
	return make(chan struct{})
}

func TestRestartsShareOneSubscriptionToSessions(t *testing.T) {
	t.Parallel()
	state := &countingCluster{}
	h := New(Config{Server: server.MachineConfig{Dir: t.TempDir()}}, state, zap.NewNop())
	for range 3 {
		m, err := server.NewMachine(h.cfg.Server, h.log)
		if err != nil {
			t.Fatal(err)
		}
		h.newReplication("node", []byte("key"), m)
	}
	if state.subscriptions != 1 {
		t.Errorf("three starts subscribed %d times, want once", state.subscriptions)
	}
}
