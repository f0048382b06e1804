// SPDX-License-Identifier: Apache-2.0

// This file is both ends of a call.

package jsoncall

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/thrift/storm"
)

// Method is a call that takes a Q and gives an A.
type Method[Q, A any] struct {
	// Name ends with the version of what the call carries.
	Name string
	// MaxRequest bounds a request, in bytes.
	MaxRequest int
}

// Ask makes the call. The error of a refusal has nothing but its reason.
func (m Method[Q, A]) Ask(ctx context.Context, nimbus *storm.NimbusClient, request Q) (answer A, err error) {
	text, err := json.Marshal(request)
	if err != nil {
		return answer, fmt.Errorf("call %s: %w", m.Name, err)
	}
	var result storm.NimbusGetTopologyConfResult
	if _, err := nimbus.Client_().Call(ctx, m.Name, &storm.NimbusGetTopologyConfArgs{ID: string(text)}, &result); err != nil {
		return answer, fmt.Errorf("call %s, which only gust's Nimbus answers: %w", m.Name, err)
	}
	if result.E != nil {
		return answer, errors.New(result.E.Msg)
	}
	if err := json.Unmarshal([]byte(result.GetSuccess()), &answer); err != nil {
		return answer, fmt.Errorf("read the answer to %s: %w", m.Name, err)
	}
	return answer, nil
}

// Serve has a processor answer the call by do. The caller is told the text of its error.
func (m Method[Q, A]) Serve(p thrift.TProcessor, do func(context.Context, Q) (A, error)) {
	p.AddToProcessorMap(m.Name, answering[Q, A]{m, do})
}

// answering is one method of a processor.
type answering[Q, A any] struct {
	Method[Q, A]
	do func(context.Context, Q) (A, error)
}

// exception is any of Storm's.
type exception interface {
	error
	GetMsg() string
}

// Process implements thrift.TProcessorFunction.
func (a answering[Q, A]) Process(ctx context.Context, seq int32, in, out thrift.TProtocol) (bool, thrift.TException) {
	var args storm.NimbusGetTopologyConfArgs
	if err := errors.Join(args.Read(ctx, in), in.ReadMessageEnd(ctx)); err != nil {
		return false, thrift.WrapTException(err)
	}
	var result storm.NimbusGetTopologyConfResult
	if text, err := a.answer(ctx, args.ID); err == nil {
		result.Success = new(string(text))
	} else if e, ok := errors.AsType[exception](err); ok {
		result.E = &storm.NotAliveException{Msg: e.GetMsg()}
	} else {
		result.E = &storm.NotAliveException{Msg: err.Error()}
	}
	err := errors.Join(out.WriteMessageBegin(ctx, a.Name, thrift.REPLY, seq), result.Write(ctx, out), out.WriteMessageEnd(ctx), out.Flush(ctx))
	return err == nil, thrift.WrapTException(err)
}

func (a answering[Q, A]) answer(ctx context.Context, text string) ([]byte, error) {
	if len(text) > a.MaxRequest {
		return nil, fmt.Errorf("read the request: %d bytes, %d are allowed", len(text), a.MaxRequest)
	}
	var request Q
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.DisallowUnknownFields() // a wish that is not understood must not be passed over
	if err := decoder.Decode(&request); err != nil {
		return nil, fmt.Errorf("read the request: %w", err)
	}
	answer, err := a.do(ctx, request)
	if err != nil {
		return nil, err
	}
	return json.Marshal(answer)
}
