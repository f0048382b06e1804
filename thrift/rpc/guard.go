// SPDX-License-Identifier: Apache-2.0

// This file lets Config.Guard refuse a call before its handler runs.

package rpc

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/apache/thrift/lib/go/thrift"
	"go.uber.org/zap"
)

// Refusal is an error of Config.Guard that the caller receives as an exception that the method declares.
type Refusal struct { //nolint:errname // it is an answer rather than a failure
	// Result is the method's XxxResult struct, with that exception set.
	Result thrift.TStruct
}

// Error describes the result.
func (r *Refusal) Error() string { return fmt.Sprintf("call refused: %v", r.Result) }

// Methods returns the sorted names of all methods that the server answers.
func (s *Server) Methods() []string { return slices.Sorted(maps.Keys(s.methods)) }

// refuse leaves the answer to a call that the Guard has refused in m.
func (s *Server) refuse(ctx context.Context, c *conn, m *message, h header, err error) {
	s.log.Debug("call refused", zap.String("method", h.method), zap.Stringer("peer", c.peer.Addr), zap.Error(err))
	refusal, ok := errors.AsType[*Refusal](err)
	if !ok || refusal.Result == nil || h.kind == thrift.ONEWAY {
		m.except(h, thrift.INTERNAL_ERROR, err.Error())
		return
	}
	m.mem.out = appendHeader(m.mem.out, thrift.REPLY, h.method, h.seq)
	if refusal.Result.Write(ctx, m.prot) != nil {
		m.fail(h)
	}
}
