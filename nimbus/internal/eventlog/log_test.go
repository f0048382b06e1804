// SPDX-License-Identifier: Apache-2.0

package eventlog_test

import (
	"context"
	"sync/atomic"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/nimbus/internal/eventlog"
	"github.com/gust-stream/gust/nimbus/internal/parttest"
	"github.com/gust-stream/gust/nimbus/nimbustest"
)

// flaky fails its first write.
type flaky struct {
	*cluster.State
	failed atomic.Bool
}

func (f *flaky) AddEvents(ctx context.Context, events []cluster.Event) error {
	if !f.failed.Swap(true) {
		return cluster.ErrUnreachable
	}
	return f.State.AddEvents(ctx, events)
}

func TestEventsSurviveAFailedWrite(t *testing.T) {
	t.Parallel()
	state := parttest.ZooKeeper(t)()
	log := eventlog.New(&flaky{State: state}, zap.NewNop())
	log.Add(cluster.Event{Kind: cluster.SupervisorLost})
	log.Add(cluster.Event{Kind: cluster.SupervisorBack})
	nimbustest.Background(t, "event log", log.Run)
	nimbustest.Until(t, "both events are written", func() bool { return log.Written() == 2 })
	events, err := state.Events(t.Context())
	if err != nil || len(events) != 2 || events[0].Kind != cluster.SupervisorLost || events[1].Kind != cluster.SupervisorBack {
		t.Errorf("the stored events are %+v, %v", events, err)
	}
}
