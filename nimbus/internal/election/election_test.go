// SPDX-License-Identifier: Apache-2.0

package election_test

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/election"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/internal/parttest"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/storm"
)

type noScheduling struct{}

func (noScheduling) CancelDelayed() {}

type noBlobs struct{}

func (noBlobs) BetterCandidate(context.Context) (string, error)            { return "", nil }
func (noBlobs) Follow(string, []cluster.Candidate, []*storm.NimbusSummary) {}

// elect runs an Elector whose takeover first calls load.
func elect(t *testing.T, state *cluster.State, log *zap.Logger, port int, load func() error) (e *election.Elector, stop func()) {
	t.Helper()
	e, state = election.New(), state.Fenced()
	e.Deps = election.Deps{
		Model: model.New(""), Store: state, Blobs: noBlobs{}, Events: &parttest.Events{}, Scheduling: noScheduling{}, Log: log,
		Self:    func() cluster.NimbusID { return cluster.NimbusID{Host: nimbustest.Host, Port: port} },
		Summary: func() *storm.NimbusSummary { return &storm.NimbusSummary{Host: nimbustest.Host, Port: int32(port)} },
		TakeOver: func(_ context.Context, entry string) error {
			state.SetFence(entry)
			e.Model.Load(nil, nil, time.Now())
			e.MarkLeading()
			return load()
		},
	}
	return e, nimbustest.Background(t, "election", e.Run)
}

func TestTheNextInLineTakesOverAndRetriesAFailedTakeover(t *testing.T) {
	t.Parallel()
	connect, ports := parttest.ZooKeeper(t), closedPorts(t)
	session := connect()
	first, stopFirst := elect(t, session, zap.NewNop(), ports[0], func() error { return nil })
	nimbustest.Until(t, "the first leads", first.Ready)
	var attempts atomic.Int32
	second, _ := elect(t, connect(), zap.NewNop(), ports[1], func() error {
		if attempts.Add(1) == 1 {
			return cluster.ErrUnreachable
		}
		return nil
	})
	nimbustest.Until(t, "the second knows the leader", func() bool {
		_, leader := second.Model.Nimbuses()
		return strings.HasPrefix(leader, first.Self().Addr())
	})
	if err := second.AssertLeader(); !errors.Is(err, apierr.ErrNotLeader) || attempts.Load() != 0 {
		t.Fatalf("behind a leader, the second made %d takeovers and answers %v", attempts.Load(), err)
	}
	stopFirst()
	session.Close()
	nimbustest.Until(t, "the second leads at its second attempt", func() bool { return attempts.Load() == 2 && second.Ready() })
}

func closedPorts(t *testing.T) []int {
	t.Helper()
	ports, err := testbed.Ports(2)
	testbed.Must(t, err)
	return ports
}

func TestOnlyAPortThatHasAcceptedConnectionsCausesAnEviction(t *testing.T) {
	t.Parallel()
	connect, ports, load := parttest.ZooKeeper(t), closedPorts(t), func() error { return nil }
	first, _ := elect(t, connect(), zap.NewNop(), ports[0], load)
	nimbustest.Until(t, "the first leads", first.Ready)
	core, logs := observer.New(zap.InfoLevel)
	said := func(text string) func() bool { return func() bool { return logs.FilterMessageSnippet(text).Len() > 0 } }
	second, _ := elect(t, connect(), zap.New(core), ports[1], load)
	nimbustest.Until(t, "the second is refused, as by a firewall", said("cannot connect to another nimbus"))
	listener, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", first.Self().Addr())
	testbed.Must(t, err)
	nimbustest.Until(t, "the second has connected", said("watching the port"))
	if !first.Ready() {
		t.Fatal("a leader that was never reached was evicted")
	}
	testbed.Must(t, listener.Close())
	nimbustest.Until(t, "the second leads and the first stands by", func() bool { return second.Ready() && first.OtherLeader() != "" && !first.Ready() })
}
