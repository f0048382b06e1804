// SPDX-License-Identifier: Apache-2.0

// This file defines the request and the answer, and binds them to the call.

package move

import (
	"context"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/storm"
)

// Request names what is to move: all executors of a component, the one that runs a task, or those that run a list of tasks.
type Request struct {
	// Topology is a name.
	Topology  string `json:"topology"`
	Component string `json:"component,omitempty"`
	Task      int32  `json:"task,omitempty"`
	// Tasks has task ids and ranges of them, separated by commas, as in "7,9-12".
	Tasks string `json:"tasks,omitempty"`
	// To is the id or host of a supervisor, and may end in ":PORT" to name one of its slots. If it is empty, Nimbus takes the least loaded
	// supervisor.
	To string `json:"to,omitempty"`
}

// Moved lists executors that have migrated from one slot to another.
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

// Ask asks Nimbus to migrate executors. It returns when the new assignment is stored, which includes the time to transfer their keyed
// states.
func Ask(ctx context.Context, nimbus *storm.NimbusClient, r Request) ([]Moved, error) {
	return method().Ask(ctx, nimbus, r)
}

// Serve registers do as the handler of the call.
func Serve(p thrift.TProcessor, do func(context.Context, Request) ([]Moved, error)) {
	method().Serve(p, do)
}

func method() extension.Method[Request, []Moved] {
	return extension.Bind[Request, []Moved](extension.Move)
}
