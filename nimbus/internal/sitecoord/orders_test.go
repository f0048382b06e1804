// SPDX-License-Identifier: Apache-2.0

package sitecoord_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/internal/parttest"
	"github.com/gust-stream/gust/nimbus/internal/sitecoord"
	"github.com/gust-stream/gust/nimbus/lifecycle"
	"github.com/gust-stream/gust/thrift/storm"
)

// transitions stands for the scheduling loop.
type transitions struct {
	applied []lifecycle.Event
	err     error
}

func (*transitions) Schedule() {}

func (s *transitions) Transition(_ context.Context, _ string, r lifecycle.Request) error {
	if s.err == nil {
		s.applied = append(s.applied, r.Event)
	}
	return s.err
}

func TestAnOrderIsStoredOnlyAfterItWasApplied(t *testing.T) {
	t.Parallel()
	state := parttest.ZooKeeper(t)()
	store := sitestore.New(state)
	m, wc := parttest.Model()
	m.Update(wc.ID, func(next model.Topology) model.Topology {
		next.MultiSite = &model.MultiSite{ID: wc.ID, Home: "us", Here: "eu"}
		return next
	})
	loop := &transitions{err: cluster.ErrUnreachable}
	co := sitecoord.New(sitecoord.Config{Site: sites.Config{Name: "eu"}})
	co.Deps = sitecoord.Deps{Model: m, Store: state, Sites: store, Scheduling: loop, Leader: parttest.Leader{}, Now: time.Now}
	testbed.Must(t, statestore.New(state).EnsureKey(t.Context())) // The proof is derived from this key.
	proof, err := store.GatewayProof(t.Context())
	testbed.Must(t, err)
	kill := func(peer string) error {
		step := multisite.Step{Do: multisite.Obey, ID: wc.ID, Peer: peer, Order: multisite.Order{Number: 1, Site: peer, Kill: &storm.KillOptions{}}}
		_, err := co.Step(t.Context(), multisite.Proved[multisite.Step]{Proof: proof, Request: step})
		return err
	}
	if _, denied := errors.AsType[*storm.AuthorizationException](kill("asia")); !denied {
		t.Error("a site without a grant may kill the topology")
	}
	if err := kill("us"); !errors.Is(err, cluster.ErrUnreachable) || m.ByID(wc.ID).MultiSite.Order.Kill != nil {
		t.Fatalf("an order that could not be applied returned %v, or was recorded", err)
	}
	loop.err = nil
	testbed.Must(t, kill("us"))
	testbed.Must(t, kill("us"))
	if diff := cmp.Diff([]lifecycle.Event{lifecycle.Kill}, loop.applied); diff != "" {
		t.Errorf("an order that was delivered twice (-want +got):\n%s", diff)
	}
	if stored, err := store.Topology(t.Context(), wc.ID); err != nil || stored == nil || stored.Order.Kill == nil {
		t.Errorf("the stored record is %+v, %v", stored, err)
	}
}

func (*transitions) WriteBase(context.Context, string, *storm.StormBase) error { return nil }
