// SPDX-License-Identifier: Apache-2.0

package nimbus_test

import (
	"testing"

	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestWhoMayUseStates(t *testing.T) {
	t.Parallel()
	s, ctx := startSecured(t, nil), t.Context()
	for scope, allowed := range map[relay.Scope]string{
		{Topology: "words"}:                     "admin ann",
		{Topology: "words", Owner: "ann"}:       "admin ann",
		{Topology: "words", Owner: "bob"}:       "admin bob",
		{Topology: "killed", Owner: "ann"}:      "admin ann",
		{Topology: "killed", Owner: "eu/ann"}:   "admin",
		{Topology: "killed", Owner: "stranger"}: "admin",
		{Topology: "killed"}:                    "admin ann reader bob",
	} {
		what := scope.Topology + " of " + scope.Owner
		s.expect(t, "listing "+what, allowed, func(c *storm.NimbusClient) error {
			return errorOf(relay.List().Ask(ctx, relay.Over(c.Client_()), scope, "", struct{}{}))
		})
		s.expect(t, "reading "+what, allowed, func(c *storm.NimbusClient) error {
			return errorOf(relay.ReadCut().Ask(ctx, relay.Over(c.Client_()), scope, "absent", relay.ReadRequest{}))
		})
		s.expect(t, "importing "+what, allowed, func(c *storm.NimbusClient) error {
			return errorOf(relay.CommitLoad().Ask(ctx, relay.Over(c.Client_()), scope, "", relay.CommitRequest{}))
		})
	}
	listing, err := relay.List().Ask(ctx, relay.Over(s.users["bob"].Client_()), relay.Scope{Topology: "killed"}, "", struct{}{})
	if listing.Scope.Owner != "bob" {
		t.Errorf("without an owner, bob gets the states of %q: %v", listing.Scope.Owner, err)
	}
}
