// SPDX-License-Identifier: Apache-2.0

// This file runs the program of a dataflow on a supervisor, so that it divides its state during an update. Nimbus runs no code of users. It
// reads and writes the frames of package rescaleproto through these operations, and End stops the program.

package relay

import (
	"context"
	"crypto/rand"
	"io"
	"slices"
	"syscall"

	"github.com/gust-stream/gust/thrift/extension"
)

// ProgramRequest gives an id to a run of the program of a topology, which is named by its id.
type ProgramRequest struct {
	ID       string `json:"id"`
	Topology string `json:"topology"`
}

// StartProgram returns the operation with which a supervisor starts a program whose files it has.
func StartProgram() Op[ProgramRequest, struct{}] {
	return Op[ProgramRequest, struct{}]{Name: "startProgram", Internal: true}
}

// WriteProgram returns the operation that passes its body to a program. Its result is true if the program has ended.
func WriteProgram() Op[string, bool] { return Op[string, bool]{Name: "writeProgram", Internal: true} }

// ReadProgram returns the operation that waits for the next bytes of a program's answer. Its body is empty at their end.
func ReadProgram() Op[string, struct{}] {
	return Op[string, struct{}]{Name: "readProgram", Internal: true}
}

// AwaitProgram returns the operation that waits for the end of a program, and returns what it has said.
func AwaitProgram() Op[string, string] {
	return Op[string, string]{Name: "awaitProgram", Internal: true}
}

// Program is a program that runs on a supervisor. It implements rescaleproto.Process.
type Program struct {
	ctx    context.Context //nolint:containedctx // Read and Write take none
	caller Caller
	scope  Scope
	node   string
	id     string
	stop   func()
	unread []byte
}

// RunProgram starts the program of the topology with an id on a supervisor.
func RunProgram(ctx context.Context, c Caller, scope Scope, node, topologyID string) (*Program, error) {
	p := &Program{ctx: ctx, caller: c, scope: scope, node: node, id: rand.Text()}
	if _, err := StartProgram().Ask(ctx, c, scope, node, ProgramRequest{ID: p.id, Topology: topologyID}); err != nil {
		return nil, err
	}
	p.stop = keepAlive(ctx, c, scope, []string{node}, p.id)
	return p, nil
}

func (p *Program) Write(data []byte) (n int, _ error) {
	for part := range slices.Chunk(data, MaxRequestBody) {
		ended, _, err := WriteProgram().Exchange(p.ctx, p.caller, p.scope, p.node, p.id, part, nil)
		if err != nil {
			return n, lost(err)
		} else if ended {
			return n, syscall.EPIPE
		}
		n += len(part)
	}
	return n, nil
}

func (p *Program) Read(into []byte) (n int, err error) {
	if len(p.unread) == 0 {
		if _, p.unread, err = ReadProgram().Exchange(p.ctx, p.caller, p.scope, p.node, p.id, nil, nil); err != nil {
			return 0, lost(err)
		} else if len(p.unread) == 0 {
			return 0, io.EOF
		}
	}
	n = copy(into, p.unread)
	p.unread = p.unread[n:]
	return n, nil
}

// lost does not wrap the error of a call, because a broken connection would then pass for the end of the program.
func lost(err error) error {
	return Errorf(extension.Unavailable, "the program is out of reach: %s", err.Error())
}

// Wait implements rescaleproto.Process.
func (p *Program) Wait() string {
	output, err := AwaitProgram().Ask(p.ctx, p.caller, p.scope, p.node, p.id)
	p.stop()
	tell(context.WithoutCancel(p.ctx), End(), p.caller, p.scope, []string{p.node}, p.id)
	if err != nil {
		return err.Error()
	}
	return output
}
