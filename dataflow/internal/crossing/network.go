// SPDX-License-Identifier: Apache-2.0

package crossing

// This file defines what the ends of an edge need from the process that runs them.

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/gust-stream/gust/dataflow/internal/graph"
)

// Lane identifies one task of an outbox, and the task of the inbox that reads it.
type Lane struct {
	Outbox string
	Task   int
}

// Network connects the ends of lanes. Calling detach closes the end's connections, and does not block.
type Network interface {
	// Serve passes to an outbox the connections that its inbox makes.
	Serve(lane Lane, outbox End) (detach func())
	// Fetch keeps an inbox connected to its outbox.
	Fetch(lane Lane, inbox End) (detach func())
}

// Conn carries frames in order and without gaps. Its methods neither block nor call an End.
type Conn interface {
	// Send takes ownership of the frame. The receiver's window bounds what is queued.
	Send(frame []byte)
	Close()
}

// End is told what happens on its connections. Its methods may be called from any goroutine, also for several connections at once.
type End interface {
	Connected(c Conn)
	// Receive takes ownership of the frame. An error closes the connection.
	Receive(c Conn, frame []byte) error
	// Disconnected is the last call for a connection. c is nil if none could be made.
	Disconnected(c Conn, cause error)
}

// deliver calls receive with mu held. Afterwards it wakes the task, if receive says that the frame has given it something to do.
func deliver(task graph.Context, mu *sync.Mutex, c Conn, frame []byte, receive func(Conn, *reader) (step bool, err error)) error {
	mu.Lock()
	step, err := receive(c, &reader{data: frame})
	mu.Unlock()
	if step {
		task.Wake()
	}
	return err
}

type networkKey struct{}

// Connect returns a copy of a site's part whose outboxes and inboxes use n.
func Connect(part *graph.Graph, n Network) *graph.Graph {
	connected := *part
	connected.Stages = slices.Clone(part.Stages)
	for i := range part.Stages {
		if stage := &part.Stages[i]; stage.Border != nil {
			connected.Stages[i].New = func(c graph.Context) graph.Operator { return &operator{stage.New(c), n} }
		}
	}
	return &connected
}

type operator struct {
	graph.Operator
	network Network
}

func (o *operator) Open(ctx context.Context) error {
	return o.Operator.Open(context.WithValue(ctx, networkKey{}, o.network))
}

func networkOf(ctx context.Context) (Network, error) {
	n, ok := ctx.Value(networkKey{}).(Network)
	if !ok {
		return nil, errors.New("this process has no connection to other sites")
	}
	return n, nil
}
