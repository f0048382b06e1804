// SPDX-License-Identifier: Apache-2.0

// This file has the gateway's calls to the Nimbus of its own site.

package gateway

import (
	"context"

	"github.com/gust-stream/gust/federation/span"
	"github.com/gust-stream/gust/thrift/leader"
)

// localNimbus is a connection to this site's Nimbus.
type localNimbus struct {
	*leader.Nimbus
	// proof is a secret from the cluster state, which Nimbus requires for the calls that only the gateway may make.
	proof []byte
}

// withNimbus calls do with a new connection to this site's Nimbus, and closes it afterwards.
func (g *Gateway) withNimbus(ctx context.Context, do func(localNimbus) error) error {
	proof, err := g.siteStore.GatewayProof(ctx)
	if err != nil {
		return err
	}
	nimbus, err := g.Nimbus(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = nimbus.Close() }() // no call is outstanding
	return do(localNimbus{nimbus, proof})
}

// applyStep has Nimbus carry out a step and store its result.
func (n localNimbus) applyStep(ctx context.Context, step span.Step) error {
	_, err := span.StepCall().Ask(ctx, n.NimbusClient, span.Proved[span.Step]{Proof: n.proof, Request: step})
	return err
}

// requestSlide asks Nimbus for a slide, with the same call that "gust slide" makes.
func (g *Gateway) requestSlide(ctx context.Context, r span.Slide) error {
	return g.withNimbus(ctx, func(nimbus localNimbus) error {
		_, err := span.SlideCall().Ask(ctx, nimbus.NimbusClient, r)
		return err
	})
}
