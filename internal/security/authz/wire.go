// SPDX-License-Identifier: Apache-2.0

// This file reads the subject from the encoded arguments of a call, and encodes a refusal.

package authz

import (
	"context"
	"errors"
	"net"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

// Extension is the Rule.Exception of gust's own calls, which are refused with the code extension.Denied.
const Extension int16 = -1

// FirstString returns the first argument of a call, which must be a string.
func FirstString(ctx context.Context, args []byte) (string, error) {
	var decoded storm.NimbusGetTopologyConfArgs
	err := rpc.Decode(ctx, args, &decoded)
	return decoded.ID, err
}

// HeartbeatID returns the topology id in the arguments of sendSupervisorWorkerHeartbeat.
func HeartbeatID(ctx context.Context, args []byte) (string, error) {
	var decoded storm.SupervisorSendSupervisorWorkerHeartbeatArgs
	if err := rpc.Decode(ctx, args, &decoded); err != nil || decoded.Heartbeat == nil {
		return "", errors.Join(err, errors.New("no heartbeat was sent"))
	}
	return decoded.Heartbeat.StormID, nil
}

// refusal returns the error with which a Guard makes the server send an AuthorizationException.
func refusal(field int16, err error) error {
	exception, ok := errors.AsType[*storm.AuthorizationException](err)
	switch {
	case !ok:
		return err
	case field == Extension:
		return &rpc.Refusal{Result: extension.Refusal(exception)}
	case field == 0:
		return thrift.NewTApplicationException(thrift.INTERNAL_ERROR, "AuthorizationException: "+exception.Msg)
	}
	return &rpc.Refusal{Result: refused{exception, field}}
}

// refused is the result struct of any method that has the exception in the given field. It is only written.
type refused struct {
	thrift.TStruct
	field int16
}

func (r refused) Write(ctx context.Context, out thrift.TProtocol) error {
	return errors.Join(
		out.WriteStructBegin(ctx, "result"), out.WriteFieldBegin(ctx, "aze", thrift.STRUCT, r.field), r.TStruct.Write(ctx, out),
		out.WriteFieldEnd(ctx), out.WriteFieldStop(ctx), out.WriteStructEnd(ctx),
	)
}

// withoutAddresses returns the text of an error without the peer's port, which would make every failed handshake a different entry.
func withoutAddresses(err error) string {
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return op.Op + ": " + op.Err.Error()
	}
	return err.Error()
}
