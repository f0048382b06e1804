// SPDX-License-Identifier: Apache-2.0

// This file implements the client and the server of a call.

package extension

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/thrift/storm"
)

// Method is a call with its request type Q and its answer type A.
type Method[Q, A any] struct {
	// Name is the Thrift method name, which ends with the version of the payloads.
	Name string
	// MaxRequest bounds a request, in bytes.
	MaxRequest int
}

// Bind gives a call its payload types.
func Bind[Q, A any](call Call) Method[Q, A] {
	return Method[Q, A]{Name: string(call), MaxRequest: call.maxRequest()}
}

// Ask makes the call. If Nimbus refuses it, the error is an [*Error]. Any other error means that no valid answer arrived.
func (m Method[Q, A]) Ask(ctx context.Context, nimbus *storm.NimbusClient, request Q) (answer A, err error) {
	text, err := json.Marshal(request)
	if err != nil {
		return answer, fmt.Errorf("call %s: %w", m.Name, err)
	}
	var result reply
	if _, err := nimbus.Client_().Call(ctx, m.Name, &storm.NimbusGetTopologyConfArgs{ID: string(text)}, &result); err != nil {
		return answer, fmt.Errorf("call %s, which only gust's Nimbus answers: %w", m.Name, err)
	}
	if result.E != nil {
		return answer, &Error{Code: result.code, Message: result.E.Msg}
	}
	if err := json.Unmarshal([]byte(result.GetSuccess()), &answer); err != nil {
		return answer, fmt.Errorf("read the answer to %s: %w", m.Name, err)
	}
	return answer, nil
}

// Serve registers do as the handler of the call. The client receives the text and the code of its error.
func (m Method[Q, A]) Serve(p thrift.TProcessor, do func(context.Context, Q) (A, error)) {
	p.AddToProcessorMap(m.Name, handler[Q, A]{m, do})
}

// handler is one method of a Thrift processor.
type handler[Q, A any] struct {
	Method[Q, A]
	do func(context.Context, Q) (A, error)
}

// Process implements thrift.TProcessorFunction.
func (a handler[Q, A]) Process(ctx context.Context, seq int32, in, out thrift.TProtocol) (bool, thrift.TException) {
	var args storm.NimbusGetTopologyConfArgs
	if err := errors.Join(args.Read(ctx, in), in.ReadMessageEnd(ctx)); err != nil {
		return false, thrift.WrapTException(err)
	}
	text, err := a.answer(ctx, args.ID)
	if err != nil {
		return sendReply(ctx, out, a.Name, seq, Refusal(err))
	}
	return sendReply(ctx, out, a.Name, seq, &storm.NimbusGetTopologyConfResult{Success: new(string(text))})
}

func (a handler[Q, A]) answer(ctx context.Context, text string) ([]byte, error) {
	if len(text) > a.MaxRequest {
		return nil, WithCode(Invalid, fmt.Errorf("read the request: %d bytes, %d are allowed", len(text), a.MaxRequest))
	}
	var request Q
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.DisallowUnknownFields() // an option of a newer client must not be ignored silently
	if err := decoder.Decode(&request); err != nil {
		return nil, WithCode(Invalid, fmt.Errorf("read the request: %w", err))
	}
	answer, err := a.do(ctx, request)
	if err != nil {
		return nil, err
	}
	return json.Marshal(answer)
}
