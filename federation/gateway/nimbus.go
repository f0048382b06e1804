// SPDX-License-Identifier: Apache-2.0

// This file has the gateway's calls to the Nimbus of its own site.

package gateway

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/leader"
)

// localNimbus is a connection to this site's Nimbus.
type localNimbus struct {
	*leader.Nimbus
	// proof is a secret from the cluster state, which Nimbus requires for the calls that only the gateway may make.
	proof []byte
}

// errNoLeader marks a call that failed because the site's Nimbus is down, frozen or no longer the leader, as opposed to one that
// the leader refused. Older releases compare its text.
var errNoLeader = errcode.New(errcode.NoLeader, "the site has no leading Nimbus at the moment")

// lacksLeader reports whether a step may have failed only because a Nimbus was lost, in this site or in the home. The home
// cannot report that in the middle of a transfer, which then just ends or stalls.
func lacksLeader(err error) bool {
	code := errcode.Of(err)
	return code == errcode.NoLeader || code == errcode.Busy ||
		errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, os.ErrDeadlineExceeded)
}

// withNimbus calls do with a new connection to this site's leading Nimbus, and closes it afterwards. It closes the connection
// earlier if another Nimbus takes over.
func (g *Gateway) withNimbus(ctx context.Context, do func(localNimbus) error) error {
	proof, err := g.siteStore.GatewayProof(ctx)
	if err != nil {
		return err
	}
	nimbus, err := g.Nimbus(ctx)
	if err != nil {
		return fmt.Errorf("%w: %w", errNoLeader, err)
	}
	defer func() { _ = nimbus.Close() }() // no call is outstanding
	defer nimbus.CloseWhenReplaced(ctx, g.Nimbus)()
	err = do(localNimbus{nimbus, sitestore.ProofWithTerm(proof, g.termNumber())})
	if err != nil && (extension.CodeOf(err) == extension.Unavailable || !nimbus.Leads(ctx)) {
		return fmt.Errorf("%w: %w", errNoLeader, err)
	}
	return err
}

// applyStep has Nimbus carry out a step and store its result.
func (n localNimbus) applyStep(ctx context.Context, step multisite.Step) error {
	_, err := multisite.StepCall().Ask(ctx, n.NimbusClient, multisite.Proved[multisite.Step]{Proof: n.proof, Request: step})
	return err
}

// requestSlide asks Nimbus for a slide, with the same call that "gust slide" makes.
func (g *Gateway) requestSlide(ctx context.Context, r multisite.Slide) error {
	r.GatewayTerm = g.termNumber()
	return g.withNimbus(ctx, func(nimbus localNimbus) error {
		_, err := multisite.SlideCall().Ask(ctx, nimbus.NimbusClient, r)
		return err
	})
}
