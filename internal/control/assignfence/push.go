// SPDX-License-Identifier: Apache-2.0

// This file adds the term to a push, and checks it on arrival.

package assignfence

import (
	"context"
	"errors"
	"sync"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/thrift/storm"
)

const (
	method = "sendSupervisorAssignments"
	// termField is far above the field ids that Storm uses.
	termField = 0x7001
)

// Send pushes assignments to a supervisor, gust's or Storm's. term is positive.
func Send(ctx context.Context, supervisor thrift.TClient, term int64, assignments *storm.SupervisorAssignments) error {
	var result storm.SupervisorSendSupervisorAssignmentsResult
	if _, err := supervisor.Call(ctx, method, &arguments{term, assignments}, &result); err != nil {
		return err
	}
	if result.Aze != nil {
		return result.Aze
	}
	return nil
}

// arguments are those of Storm's call, and the term.
type arguments struct {
	term        int64
	assignments *storm.SupervisorAssignments
}

// Write implements thrift.TStruct.
func (a *arguments) Write(ctx context.Context, out thrift.TProtocol) error {
	return errors.Join(
		out.WriteStructBegin(ctx, method+"_args"),
		out.WriteFieldBegin(ctx, "term", thrift.I64, termField), out.WriteI64(ctx, a.term), out.WriteFieldEnd(ctx),
		out.WriteFieldBegin(ctx, "assignments", thrift.STRUCT, 1), a.assignments.Write(ctx, out), out.WriteFieldEnd(ctx),
		out.WriteFieldStop(ctx), out.WriteStructEnd(ctx),
	)
}

// Read implements thrift.TStruct. A client never reads its arguments.
func (*arguments) Read(context.Context, thrift.TProtocol) error { return errors.ErrUnsupported }

// Guard makes the processor of a supervisor's service call outdated in place of a push from a former leader.
func Guard(p thrift.TProcessor, service storm.Supervisor, outdated func()) {
	next := storm.NewSupervisorProcessor(&gate{Supervisor: service, outdated: outdated}).ProcessorMap()[method]
	process := func(ctx context.Context, seq int32, in, out thrift.TProtocol) (bool, thrift.TException) {
		reader := &termReader{TProtocol: in}
		return next.Process(context.WithValue(ctx, termKey{}, &reader.term), seq, reader, out)
	}
	p.AddToProcessorMap(method, thrift.WrappedTProcessorFunction{Wrapped: process})
}

// termKey is the context key of a pointer to the term, which is 0 if the push has none.
type termKey struct{}

// termReader reads the term where the generated code would skip it.
type termReader struct {
	thrift.TProtocol
	field int16
	term  int64
}

// ReadFieldBegin implements thrift.TProtocol.
func (r *termReader) ReadFieldBegin(ctx context.Context) (name string, kind thrift.TType, id int16, err error) {
	name, kind, r.field, err = r.TProtocol.ReadFieldBegin(ctx)
	return name, kind, r.field, err
}

// Skip implements thrift.TProtocol.
func (r *termReader) Skip(ctx context.Context, kind thrift.TType) (err error) {
	if r.field != termField || kind != thrift.I64 {
		return r.TProtocol.Skip(ctx, kind)
	}
	r.term, err = r.ReadI64(ctx)
	return err
}

// gate passes on the pushes that are not outdated.
type gate struct {
	storm.Supervisor
	outdated func()

	mu sync.Mutex // held while a push is applied
	// latest is the highest term so far. superseded is true if a leader without terms, such as Storm's, has pushed since.
	latest     int64
	superseded bool
}

// SendSupervisorAssignments implements storm.Supervisor.
func (g *gate) SendSupervisorAssignments(ctx context.Context, assignments *storm.SupervisorAssignments) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	switch term, _ := ctx.Value(termKey{}).(*int64); {
	case *term == 0:
		g.superseded = true
	case *term > g.latest:
		g.latest, g.superseded = *term, false
	case *term < g.latest || g.superseded:
		g.outdated()
		return nil
	}
	return g.Supervisor.SendSupervisorAssignments(ctx, assignments)
}
