// SPDX-License-Identifier: Apache-2.0

// Package move is the call behind "gust move", which gust's Nimbus answers beside Storm's: take executors to another supervisor.
//
// On the wire it has the form of Storm's getTopologyConf: a string that is answered by a string, both JSON, or by a NotAliveException with
// the reason for a refusal. What moves where is for package nimbus to say.
package move

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/thrift/storm"
)

// method is the name of the call, with the version of what it carries.
const method = "gustMove1"

// maxRequest bounds a request, in bytes.
const maxRequest = 4 << 10

// Request names what is to move: all executors of a component, or the one that runs a task.
type Request struct {
	// Topology is a name.
	Topology  string `json:"topology"`
	Component string `json:"component,omitempty"`
	Task      int32  `json:"task,omitempty"`
	// To is a supervisor's id or host; "" is the least loaded one.
	To string `json:"to,omitempty"`
}

// Moved tells of executors that went from one slot to another.
type Moved struct {
	// Executors are given by their first and last task.
	Executors []storm.ExecutorID `json:"executors"`
	From      Place              `json:"from"`
	To        Place              `json:"to"`
}

// Place is a slot.
type Place struct {
	Supervisor string `json:"supervisor"`
	Host       string `json:"host"`
	Port       int64  `json:"port"`
}

// Ask has Nimbus move executors, and returns when the assignment says so. That takes as long as their keyed states need to get there.
func Ask(ctx context.Context, nimbus *storm.NimbusClient, r Request) ([]Moved, error) {
	text, err := json.Marshal(r)
	if err != nil {
		return nil, fmt.Errorf("ask for a move: %w", err)
	}
	var answer storm.NimbusGetTopologyConfResult
	if _, err := nimbus.Client_().Call(ctx, method, &storm.NimbusGetTopologyConfArgs{ID: string(text)}, &answer); err != nil {
		return nil, fmt.Errorf("ask for a move, which only gust's Nimbus makes: %w", err)
	}
	if answer.E != nil {
		return nil, errors.New(answer.E.Msg)
	}
	var moved []Moved
	if err := json.Unmarshal([]byte(answer.GetSuccess()), &moved); err != nil {
		return nil, fmt.Errorf("read what was moved: %w", err)
	}
	return moved, nil
}

// Serve has a processor answer the call by do. The caller is told the text of its error.
func Serve(p thrift.TProcessor, do func(context.Context, Request) ([]Moved, error)) {
	p.AddToProcessorMap(method, answering(do))
}

// answering is one method of a processor.
type answering func(context.Context, Request) ([]Moved, error)

// Process implements thrift.TProcessorFunction.
func (do answering) Process(ctx context.Context, seq int32, in, out thrift.TProtocol) (bool, thrift.TException) {
	var args storm.NimbusGetTopologyConfArgs
	if err := errors.Join(args.Read(ctx, in), in.ReadMessageEnd(ctx)); err != nil {
		return false, thrift.WrapTException(err)
	}
	var result storm.NimbusGetTopologyConfResult
	if text, err := do.answer(ctx, args.ID); err == nil {
		result.Success = new(string(text))
	} else if result.E, _ = errors.AsType[*storm.NotAliveException](err); result.E == nil {
		result.E = &storm.NotAliveException{Msg: err.Error()}
	}
	err := errors.Join(out.WriteMessageBegin(ctx, method, thrift.REPLY, seq), result.Write(ctx, out), out.WriteMessageEnd(ctx), out.Flush(ctx))
	return err == nil, thrift.WrapTException(err)
}

func (do answering) answer(ctx context.Context, text string) ([]byte, error) {
	if len(text) > maxRequest {
		return nil, fmt.Errorf("read the request: %d bytes, %d are allowed", len(text), maxRequest)
	}
	var r Request
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.DisallowUnknownFields() // a wish that is not understood must not be passed over
	if err := decoder.Decode(&r); err != nil {
		return nil, fmt.Errorf("read the request: %w", err)
	}
	moved, err := do(ctx, r)
	if err != nil {
		return nil, err
	}
	return json.Marshal(moved)
}
