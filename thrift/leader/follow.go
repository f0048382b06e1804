// SPDX-License-Identifier: Apache-2.0

// This file notices that the Nimbus of an open connection has lost its leadership.

package leader

import (
	"context"
	"time"

	"github.com/gust-stream/gust/internal/sys/clock"
)

// checkEvery is how often CloseWhenReplaced looks for another leader.
const checkEvery = time.Second

// Leads reports whether this Nimbus answers and still names itself as the leader.
func (n *Nimbus) Leads(ctx context.Context) bool {
	named, err := n.LeaderAddr(ctx)
	return err == nil && named == n.Addr()
}

// CloseWhenReplaced closes the connection if dial finds another leader before stop is called. A call to a frozen or cut-off
// leader then fails at the fail-over, and not only at its timeout. Nothing is dialed during the first second.
func (n *Nimbus) CloseWhenReplaced(ctx context.Context, dial func(context.Context) (*Nimbus, error)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan struct{})
	timer := time.AfterFunc(checkEvery, func() {
		defer close(ended)
		for again := true; again; again = clock.Wait(ctx, checkEvery) == nil {
			current, err := dial(ctx)
			if err != nil {
				continue
			}
			_ = current.Close() // only its address is needed
			if current.Addr() != n.Addr() {
				_ = n.Close() // the running call reports the closed connection
				return
			}
		}
	})
	return func() {
		cancel()
		if !timer.Stop() {
			<-ended
		}
	}
}
