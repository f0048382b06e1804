// SPDX-License-Identifier: Apache-2.0

// This file runs the program of a dataflow for Nimbus, which has it divide the dataflow's state. See internal/state/relay/program.go.

package statehost

import (
	"context"
	"errors"
	"io"
	"sync"

	"github.com/gust-stream/gust/internal/format/rescaleproto"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/thrift/extension"
)

// program is a process that belongs to a transfer.
type program struct {
	rescaleproto.Process
	kill context.CancelFunc
	wait func() string
}

func (h *Host) programOperations(m *relay.Mux) {
	relay.StartProgram().Handle(m, h.startProgram)
	relay.WriteProgram().HandleBody(m, func(ctx context.Context, scope relay.Scope, id string, body []byte) (ended bool, _ []byte, err error) {
		err = h.withProgram(ctx, scope, id, func(p *program) error {
			_, failure := p.Write(body)
			ended = failure != nil
			return nil
		})
		return ended, nil, err
	})
	relay.ReadProgram().HandleBody(m, func(ctx context.Context, scope relay.Scope, id string, _ []byte) (none struct{}, body []byte, err error) {
		err = h.withProgram(ctx, scope, id, func(p *program) error {
			body = make([]byte, rescaleproto.BatchBytes)
			n, err := p.Read(body)
			if body = body[:n]; errors.Is(err, io.EOF) {
				return nil
			}
			return err
		})
		return none, body, err
	})
	relay.AwaitProgram().Handle(m, func(ctx context.Context, scope relay.Scope, id string) (output string, err error) {
		err = h.withProgram(ctx, scope, id, func(p *program) error {
			output = p.wait()
			return nil
		})
		return output, err
	})
}

func (h *Host) startProgram(ctx context.Context, scope relay.Scope, q relay.ProgramRequest) (none struct{}, _ error) {
	life, kill := context.WithCancel(context.WithoutCancel(ctx))
	cmd, err := h.cfg.Program(life, q.Topology)
	var process rescaleproto.Process
	if err == nil {
		process, err = rescaleproto.Start(life, cmd)
	}
	if err != nil {
		kill()
		return none, extension.WithCode(extension.Unavailable, err) // The files may not have arrived yet.
	}
	t := &transfer{program: &program{Process: process, kill: kill, wait: sync.OnceValue(process.Wait)}}
	added, err := h.calls.add(transferID{scope, q.ID}, t)
	if added != t {
		t.close()
	}
	return none, err
}

// withProgram calls use, and kills the program if ctx ends meanwhile.
func (h *Host) withProgram(ctx context.Context, scope relay.Scope, id string, use func(*program) error) error {
	t, err := h.calls.find(transferID{scope, id})
	if err != nil {
		return err
	}
	if t.program == nil {
		return relay.Errorf(extension.Invalid, "no program runs under that id")
	}
	defer context.AfterFunc(ctx, t.program.kill)()
	return use(t.program)
}
