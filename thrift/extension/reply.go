// SPDX-License-Identifier: Apache-2.0

// This file writes the replies to calls, and adds the error code to their result struct.

package extension

import (
	"context"
	"errors"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/thrift/storm"
)

// codeField is the field id of the error code. Thrift readers skip fields that they do not know, so older clients are unaffected.
const codeField = 1000

// reply is the result struct of Storm's getTopologyConf with one more field.
type reply struct {
	storm.NimbusGetTopologyConfResult
	code Code
}

// Write implements thrift.TStruct.
func (r *reply) Write(ctx context.Context, out thrift.TProtocol) error {
	if r.E == nil {
		return r.NimbusGetTopologyConfResult.Write(ctx, out)
	}
	return errors.Join(
		out.WriteStructBegin(ctx, "getTopologyConf_result"),
		out.WriteFieldBegin(ctx, "e", thrift.STRUCT, 1), r.E.Write(ctx, out), out.WriteFieldEnd(ctx),
		out.WriteFieldBegin(ctx, "code", thrift.STRING, codeField), out.WriteString(ctx, string(r.code)), out.WriteFieldEnd(ctx),
		out.WriteFieldStop(ctx), out.WriteStructEnd(ctx),
	)
}

// Read implements thrift.TStruct.
func (r *reply) Read(ctx context.Context, in thrift.TProtocol) error {
	if _, err := in.ReadStructBegin(ctx); err != nil {
		return err
	}
	for {
		_, kind, id, err := in.ReadFieldBegin(ctx)
		if err != nil {
			return err
		}
		if kind == thrift.STOP {
			return in.ReadStructEnd(ctx)
		}
		if err := r.readField(ctx, in, kind, id); err != nil {
			return err
		}
		if err := in.ReadFieldEnd(ctx); err != nil {
			return err
		}
	}
}

func (r *reply) readField(ctx context.Context, in thrift.TProtocol, kind thrift.TType, id int16) error {
	switch {
	case id == 0 && kind == thrift.STRING:
		return r.ReadField0(ctx, in)
	case id == 1 && kind == thrift.STRUCT:
		return r.ReadField1(ctx, in)
	case id == codeField && kind == thrift.STRING:
		code, err := in.ReadString(ctx)
		r.code = Code(code)
		return err
	default:
		return in.Skip(ctx, kind)
	}
}

// Refusal returns the result struct with which any call is answered whose handler returns err.
func Refusal(err error) thrift.TStruct {
	result := &reply{code: classify(err)}
	result.E = &storm.NotAliveException{Msg: messageOf(err)}
	return result
}

// sendReply writes the result of a call, and returns what a processor function must return.
func sendReply(ctx context.Context, out thrift.TProtocol, method string, seq int32, result thrift.TStruct) (bool, thrift.TException) {
	err := errors.Join(out.WriteMessageBegin(ctx, method, thrift.REPLY, seq), result.Write(ctx, out), out.WriteMessageEnd(ctx), out.Flush(ctx))
	return err == nil, thrift.WrapTException(err)
}
