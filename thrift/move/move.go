// SPDX-License-Identifier: Apache-2.0

// This file is the request, the answer and the call.

package move

import (
	"context"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/storm"
)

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
	return method().Ask(ctx, nimbus, r)
}

// Serve has a processor answer the call by do. The caller is told the text of its error.
func Serve(p thrift.TProcessor, do func(context.Context, Request) ([]Moved, error)) {
	method().Serve(p, do)
}

func method() extension.Method[Request, []Moved] {
	return extension.Bind[Request, []Moved](extension.Move)
}
