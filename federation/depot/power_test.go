// SPDX-License-Identifier: Apache-2.0

// This file tests that a remote replica survives a power loss.

package depot

import (
	"context"
	"testing"

	"github.com/gust-stream/gust/federation/span"
	"github.com/gust-stream/gust/internal/testbed"
)

// TestAStandbysReplicaSurvivesPowerLoss cuts the standby's power after a commit, and then has the standby take the task over.
func TestAStandbysReplicaSurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	disk := testbed.NewPowerDisk(t)
	eu, us := startPair(t, withStandby(span.Wait))
	us.stopDepot()
	us.dir = disk.Dir
	doomed := us.newDepot(1 << 28)
	us.depot.Store(doomed)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = doomed.Run(ctx) // it ends with an error, since it cannot write any more
	}()
	session := eu.open(t, "count")
	until(t, "a whole replica", func() bool { return us.replicaStatus().Whole })
	must(t, eu.write(t.Context(), session, put("a", "1")))
	reported := us.replicaStatus()
	disk.Cut()
	stop()
	<-ended
	disk.Reboot()

	// The takeover comes first, so that the primary cannot send the state again.
	next, err := us.topology().Slide("eu", span.Slide{From: "eu", To: "us", Away: []string{"eu"}, Copies: map[int32]span.Copy{1: reported}})
	must(t, err)
	us.setPlacement(next)
	us.startDepot(t, 1<<28)
	if got := us.get(t, us.open(t, "count"), "a"); got != "1" {
		t.Errorf("the committed value is %q after the power loss", got)
	}
}
