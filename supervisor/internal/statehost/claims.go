// SPDX-License-Identifier: Apache-2.0

// This file answers Nimbus's surveys, from which Nimbus rebuilds lost replica-set records.

package statehost

import (
	"context"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/peer"
	"github.com/gust-stream/gust/stateapi/replica"
)

// claimStore is what cluster.State offers beyond Cluster. It is optional because programs may implement
// supervisor.ClusterState, which therefore cannot gain methods.
type claimStore interface {
	WatchStateSurvey(ctx context.Context, changed func(term uint64)) error
	SetStateClaim(ctx context.Context, claim replica.Claim) error
	RemoveStateClaim(ctx context.Context, name stateapi.Name, from replica.Peer) error
}

// The real cluster state must stay a claimStore, or claims would be turned off without an error.
var _ claimStore = (*cluster.State)(nil)

// claims writes one supervisor's claims. A claim reports data on its disk that no replica-set record accounts for.
type claims struct {
	store claimStore
	node  replica.Peer
}

var _ peer.Claims = claims{}

// Claim writes a claim into the cluster state.
func (c claims) Claim(ctx context.Context, claim replica.Claim) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return c.store.SetStateClaim(ctx, claim)
}

// Withdraw removes a claim from the cluster state.
func (c claims) Withdraw(ctx context.Context, name stateapi.Name) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return c.store.RemoveStateClaim(ctx, name, c.node)
}

// answerSurveys compares this machine's disk with the replica-set records whenever Nimbus asks or a session begins, until ctx ends.
//
// It sends the survey's term to answered only after all claims are in the cluster state, so Nimbus never sees an answer
// without its claims. If the supervisor crashes in between, the survey is unanswered and the next process repeats it.
func (c *replication) answerSurveys(ctx context.Context, store claimStore, answered chan<- uint64) {
	retry(ctx, func(ctx context.Context) error {
		return store.WatchStateSurvey(ctx, func(term uint64) {
			surveyed := false
			retry(ctx, func(ctx context.Context) error {
				err := c.Survey(ctx)
				// A damaged record or a failing disk concerns one state, and must not hold up Nimbus's decisions about all others.
				surveyed = err == nil || cluster.Damaged(err)
				if surveyed {
					return nil
				}
				return err
			})
			if !surveyed {
				return
			}
			select {
			case answered <- term:
			case <-ctx.Done():
			}
		})
	})
}
