// SPDX-License-Identifier: Apache-2.0

// This file repeats a rescale that has lost a supervisor, once Nimbus has recovered the states from their replicas.

package rescale

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/thrift/extension"
)

const (
	// patience is how long a rescale is repeated while supervisors fail it. It begins again after each recovery.
	patience   = time.Minute
	retryPause = 500 * time.Millisecond
)

// Run rescales a topology's states, and returns when the topology can be submitted with the new numbers of tasks. An error with the code
// extension.Unavailable means that it has waited for supervisors in vain.
func Run(ctx context.Context, c relay.Caller, o Options) (Result, error) {
	var deadline time.Time
	for {
		result, err := attempt(ctx, c, o)
		if extension.CodeOf(err) != extension.Unavailable {
			return result, err
		}
		listing, unlisted := relay.List().Ask(ctx, c, o.Scope, "", struct{}{})
		if unlisted != nil {
			return result, err
		}
		if deadline.IsZero() || slices.ContainsFunc(listing.States, func(s relay.State) bool { return s.Recovering }) {
			deadline = time.Now().Add(patience)
		}
		if time.Now().After(deadline) {
			return result, err
		}
		if o.Waiting != nil {
			o.Waiting(err)
		}
		if ended := clock.Wait(ctx, retryPause); ended != nil {
			return result, fmt.Errorf("%w; before that: %w", ended, err)
		}
	}
}
