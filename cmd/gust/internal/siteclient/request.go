// SPDX-License-Identifier: Apache-2.0

// This file asks for a slide in a site that has several Nimbuses.

package siteclient

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"time"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/leader"
)

// leaderTimeout is how long RequestSlide waits for the next leader.
const leaderTimeout = time.Minute

// RequestSlide asks the leading Nimbus for a slide. If that Nimbus fails or is replaced before it answers, it says so on progress
// and asks the next leader. The request has an id, so the slide happens only once even if the first leader had stored it.
func RequestSlide(
	ctx context.Context, dial func(context.Context) (*leader.Nimbus, error), r multisite.Slide, progress io.Writer,
) (multisite.Slid, error) {
	r.Request = rand.Text()
	for lost := (time.Time{}); ; {
		slid, answered, err := askLeader(ctx, dial, r)
		if answered || ctx.Err() != nil {
			return slid, err
		}
		if lost.IsZero() {
			lost = time.Now()
			fmt.Fprintln(progress, "waiting for a leading Nimbus")
		}
		if time.Since(lost) > leaderTimeout || clock.Wait(ctx, time.Second/2) != nil {
			return slid, err
		}
	}
}

// askLeader makes one attempt, and reports whether the result is the answer of a leader.
func askLeader(ctx context.Context, dial func(context.Context) (*leader.Nimbus, error), r multisite.Slide) (_ multisite.Slid, answered bool, _ error) {
	nimbus, err := dial(ctx)
	if err != nil {
		return multisite.Slid{}, false, err
	}
	defer func() { _ = nimbus.Close() }() // no call is outstanding
	defer nimbus.CloseWhenReplaced(ctx, dial)()
	slid, err := multisite.SlideCall().Ask(ctx, nimbus.NimbusClient, r)
	return slid, err == nil || extension.CodeOf(err) != extension.Unavailable && nimbus.Leads(ctx), err
}
