// SPDX-License-Identifier: Apache-2.0

// This file implements the Thrift services DistributedRPC and DistributedRPCInvocations.

package drpc

import (
	"context"

	"github.com/gust-stream/gust/internal/security/authz"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

// service needs an rpc.Server with sessions.
type service struct {
	broker *broker
	gate   *authz.Gate
}

// Execute runs a request for a caller.
func (s service) Execute(ctx context.Context, function, args string) (string, error) {
	if err := permit(ctx, s.gate, "execute", function); err != nil {
		return "", err
	}
	session := rpc.SessionOf(ctx)
	session.ReleaseFrame()
	a := s.broker.execute(ctx, function, args, session.HungUp)
	if charged := a.charged; charged > 0 {
		session.AfterReply = func() { s.broker.results.give(charged) }
	}
	if a.fault != nil {
		return "", a.fault
	}
	return a.result, nil
}

// FetchRequest returns the next request of a function, or one with an empty id.
func (s service) FetchRequest(ctx context.Context, function string) (*storm.DRPCRequest, error) {
	if err := permit(ctx, s.gate, "fetchRequest", function); err != nil {
		return nil, err
	}
	session := rpc.SessionOf(ctx)
	poller, known := session.Value.(*spout)
	if !known {
		poller = newSpout()
		session.Value, session.AfterClose = poller, func() { s.broker.disconnect(poller) }
	}
	r := s.broker.fetch(poller, function, session.HungUp)
	if r == nil {
		return &storm.DRPCRequest{}, nil
	}
	return &storm.DRPCRequest{FuncArgs_: r.args, RequestID: r.id}, nil
}

// Result_ ends a request with its result.
func (s service) Result_(ctx context.Context, id, result string) error { //nolint:revive // the name is generated
	return s.respond(ctx, "result", id, answer{outcome: Succeeded, result: result})
}

// FailRequest ends a request with Storm's default exception.
func (s service) FailRequest(ctx context.Context, id string) error {
	return s.FailRequestV2(ctx, id, nil)
}

// FailRequestV2 ends a request with the topology's own exception.
func (s service) FailRequestV2(ctx context.Context, id string, fault *storm.DRPCExecutionException) error {
	if fault == nil {
		return s.respond(ctx, "failRequest", id, requestFailed())
	}
	return s.respond(ctx, "failRequest", id, failure(Failed, fault))
}
