// SPDX-License-Identifier: Apache-2.0

package nimbus_test

import (
	"testing"

	"github.com/gust-stream/gust/internal/statecall"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestWhoMayUseStates(t *testing.T) {
	t.Parallel()
	s, ctx := startSecured(t, nil), t.Context()
	for scope, allowed := range map[statecall.Scope]string{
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
			return errorOf(statecall.List().Ask(ctx, statecall.Over(c.Client_()), scope, "", struct{}{}))
		})
		s.expect(t, "reading "+what, allowed, func(c *storm.NimbusClient) error {
			return errorOf(statecall.ReadCut().Ask(ctx, statecall.Over(c.Client_()), scope, "absent", statecall.ReadRequest{}))
		})
		s.expect(t, "importing "+what, allowed, func(c *storm.NimbusClient) error {
			return errorOf(statecall.CommitLoad().Ask(ctx, statecall.Over(c.Client_()), scope, "", statecall.CommitRequest{}))
		})
	}
	listing, err := statecall.List().Ask(ctx, statecall.Over(s.users["bob"].Client_()), statecall.Scope{Topology: "killed"}, "", struct{}{})
	if listing.Scope.Owner != "bob" {
		t.Errorf("without an owner, bob gets the states of %q: %v", listing.Scope.Owner, err)
	}
}
