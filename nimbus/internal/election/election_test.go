// SPDX-License-Identifier: Apache-2.0

package election_test

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/election"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/internal/parttest"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/storm"
)

type noScheduling struct{}

func (noScheduling) CancelDelayed() {}

// elect runs an Elector whose takeover first calls load.
func elect(t *testing.T, state *cluster.State, port int, load func() error) (e *election.Elector, stop func()) {
	t.Helper()
	e = election.New()
	e.Deps = election.Deps{
		Model: model.New(""), Store: state, Scheduling: noScheduling{}, Log: zap.NewNop(),
		Self:    func() cluster.NimbusID { return cluster.NimbusID{Host: "host", Port: port} },
		Summary: func() *storm.NimbusSummary { return &storm.NimbusSummary{Host: "host", Port: int32(port)} },
		TakeOver: func(context.Context) error {
			e.Model.Load(nil, nil, time.Now())
			e.MarkLeading()
			return load()
		},
	}
	return e, nimbustest.Background(t, "election", e.Run)
}

func TestTheNextInLineTakesOverAndRetriesAFailedTakeover(t *testing.T) {
	t.Parallel()
	connect := parttest.ZooKeeper(t)
	session := connect()
	first, stopFirst := elect(t, session, 1, func() error { return nil })
	nimbustest.Until(t, "the first leads", first.Ready)
	var attempts atomic.Int32
	second, _ := elect(t, connect(), 2, func() error {
		if attempts.Add(1) == 1 {
			return cluster.ErrUnreachable
		}
		return nil
	})
	nimbustest.Until(t, "the second knows the leader", func() bool {
		_, leader := second.Model.Nimbuses()
		return strings.HasPrefix(leader, "host:1")
	})
	if err := second.AssertLeader(); !errors.Is(err, apierr.ErrNotLeader) || attempts.Load() != 0 {
		t.Fatalf("behind a leader, the second made %d takeovers and answers %v", attempts.Load(), err)
	}
	stopFirst()
	session.Close()
	nimbustest.Until(t, "the second leads at its second attempt", func() bool { return attempts.Load() == 2 && second.Ready() })
}
