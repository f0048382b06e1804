// SPDX-License-Identifier: Apache-2.0

// This file implements calls that carry binary data, which JSON would make larger and much slower.

package extension

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"

	"github.com/apache/thrift/lib/go/thrift"
)

const (
	// MaxBody limits the body of an answer. Such a message fits the buffers that package rpc keeps between calls.
	MaxBody = 240 << 10
	// MaxRequestBody limits the body of a request, which needs no such buffer. It leaves room for a head in Storm's default frame of 1 MiB.
	MaxRequestBody = 896 << 10
)

// sharing is implemented by the transport of package rpc, which can pass a body on without copying it.
type sharing interface {
	Next(n int) ([]byte, error)
	Lend(p []byte) error
}

// The field ids. The heads and the refusal have those of the other calls.
const (
	answerField  = 0
	requestField = 1
	refusalField = 1
	bodyField    = 2
)

// Payload is a request or an answer with binary data.
type Payload struct{ Head, Body []byte }

// Exchange makes a call with binary data, and appends the answer's body to dst. If the server refuses it, the error is an [*Error].
func (c Call) Exchange(ctx context.Context, server thrift.TClient, request Payload, dst []byte) (Payload, error) {
	if len(request.Body) > MaxRequestBody {
		return Payload{}, fmt.Errorf("call %s: the body has %d bytes, and %d are allowed", c, len(request.Body), MaxRequestBody)
	}
	answer := bulk{headField: answerField, Body: dst}
	if _, err := server.Call(ctx, string(c), &bulk{headField: requestField, Payload: request}, &answer); err != nil {
		return Payload{}, err // it names the method and the server
	}
	if answer.refusal.E != nil {
		return Payload{}, &Error{Code: answer.refusal.code, Message: answer.refusal.E.Msg}
	}
	return answer.Payload, nil
}

// ServeBulk registers do as the handler of a call with binary data. The request's body is valid only during the call. do may append
// the answer's body to dst.
func (c Call) ServeBulk(p thrift.TProcessor, do func(ctx context.Context, request Payload, dst []byte) (Payload, error)) {
	p.AddToProcessorMap(string(c), &bulkHandler{call: c, do: do})
}

type bulkHandler struct {
	call    Call
	do      func(context.Context, Payload, []byte) (Payload, error)
	buffers sync.Pool // of *[MaxBody]byte, for answers
}

// Process implements thrift.TProcessorFunction.
func (h *bulkHandler) Process(ctx context.Context, seq int32, in, out thrift.TProtocol) (bool, thrift.TException) {
	buffer, ok := h.buffers.Get().(*[MaxBody]byte)
	if !ok {
		buffer = new([MaxBody]byte)
	}
	defer h.buffers.Put(buffer)
	request := bulk{headField: requestField}
	if err := errors.Join(request.Read(ctx, in), in.ReadMessageEnd(ctx)); err != nil {
		return false, thrift.WrapTException(err)
	}
	answer, err := h.do(ctx, request.Payload, buffer[:0])
	if err != nil {
		return sendReply(ctx, out, string(h.call), seq, Refusal(err))
	}
	return sendReply(ctx, out, string(h.call), seq, &bulk{headField: answerField, Payload: answer})
}

// bulk is the argument struct or the result struct of a call with binary data.
type bulk struct {
	Payload
	headField int16
	refusal   reply
}

// Write implements thrift.TStruct.
func (b *bulk) Write(ctx context.Context, out thrift.TProtocol) error {
	return errors.Join(
		out.WriteStructBegin(ctx, "bulk"),
		out.WriteFieldBegin(ctx, "head", thrift.STRING, b.headField), out.WriteBinary(ctx, b.Head), out.WriteFieldEnd(ctx),
		out.WriteFieldBegin(ctx, "body", thrift.STRING, bodyField), b.writeBody(ctx, out), out.WriteFieldEnd(ctx),
		out.WriteFieldStop(ctx), out.WriteStructEnd(ctx),
	)
}

// writeBody writes the body as a string of the binary protocol.
func (b *bulk) writeBody(ctx context.Context, out thrift.TProtocol) error {
	transport, ok := out.Transport().(sharing)
	if !ok {
		return out.WriteBinary(ctx, b.Body)
	}
	return errors.Join(out.WriteI32(ctx, int32(len(b.Body))), transport.Lend(b.Body))
}

// Read implements thrift.TStruct.
func (b *bulk) Read(ctx context.Context, in thrift.TProtocol) error {
	if _, err := in.ReadStructBegin(ctx); err != nil {
		return err
	}
	for {
		_, kind, id, err := in.ReadFieldBegin(ctx)
		switch {
		case err != nil:
		case kind == thrift.STOP:
			return in.ReadStructEnd(ctx)
		case kind == thrift.STRING && id == b.headField:
			b.Head, err = in.ReadBinary(ctx)
		case kind == thrift.STRING && id == bodyField:
			err = b.readBody(ctx, in)
		case b.headField == answerField && (id == refusalField || id == codeField):
			err = b.refusal.readField(ctx, in, kind, id)
		default:
			err = in.Skip(ctx, kind)
		}
		if err == nil {
			err = in.ReadFieldEnd(ctx)
		}
		if err != nil {
			return err
		}
	}
}

// readBody appends a string of the binary protocol to the body. ReadBinary would allocate it several times over. The body of a request
// stays in its frame, which outlives the handler.
func (b *bulk) readBody(ctx context.Context, in thrift.TProtocol) error {
	size, err := in.ReadI32(ctx)
	if err != nil {
		return err
	}
	limit := int32(MaxBody)
	if b.headField == requestField {
		limit = MaxRequestBody
	}
	if size < 0 || size > limit {
		return fmt.Errorf("a body of %d bytes, where %d are allowed", size, limit)
	}
	if transport, ok := in.Transport().(sharing); ok && b.headField == requestField {
		b.Body, err = transport.Next(int(size))
		return err
	}
	start := len(b.Body)
	b.Body = slices.Grow(b.Body, int(size))[:start+int(size)]
	_, err = io.ReadFull(in.Transport(), b.Body[start:])
	return err
}
