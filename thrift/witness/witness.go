// SPDX-License-Identifier: Apache-2.0

// This file implements the client and the server of the call.

package witness

import (
	"context"
	"errors"
	"fmt"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

// method is the name of the call. Storm's supervisors answer that they do not know it.
const method = string(extension.SupervisorLives)

// Ask asks the supervisor at addr whether the one with this id is alive.
func Ask(ctx context.Context, addr, id string) (bool, error) {
	return AskWith(ctx, rpc.ClientConfig{}, addr, id)
}

// AskWith is like Ask for a supervisor that needs TLS or a login.
func AskWith(ctx context.Context, cfg rpc.ClientConfig, addr, id string) (bool, error) {
	client, err := rpc.Dial(ctx, addr, cfg)
	if err != nil {
		return false, err
	}
	defer func() { _ = client.Close() }() // it has answered, or never will
	var answer storm.NimbusIsTopologyNameAllowedResult
	if _, err := client.Call(ctx, method, &storm.NimbusIsTopologyNameAllowedArgs{Name: id}, &answer); err != nil {
		return false, fmt.Errorf("ask whether supervisor %s lives: %w", id, err)
	}
	return answer.GetSuccess(), nil
}

// Lives reports whether the supervisor at addr, gust's or Storm's, answers a call. A frozen process does not.
func Lives(ctx context.Context, addr string) bool { return LivesWith(ctx, rpc.ClientConfig{}, addr) }

// LivesWith is like Lives for a supervisor that needs TLS or a login.
func LivesWith(ctx context.Context, cfg rpc.ClientConfig, addr string) bool {
	client, err := rpc.Dial(ctx, addr, cfg)
	if err != nil {
		return false
	}
	defer func() { _ = client.Close() }() // as above
	_, err = storm.NewSupervisorClient(client).GetLocalAssignmentForStorm(ctx, "")
	_, unknown := errors.AsType[*storm.NotAliveException](err) // there is no such topology
	_, denied := errors.AsType[*storm.AuthorizationException](err)
	return unknown || denied
}

// Serve registers lives as the handler of the call. The id that it receives is untrusted.
func Serve(p thrift.TProcessor, lives func(ctx context.Context, id string) bool) {
	ServeOrAbstain(p, func(ctx context.Context, id string) (bool, error) { return lives(ctx, id), nil })
}

// ServeOrAbstain is Serve for a handler that may be unable to find out. If it fails, the caller gets no answer.
func ServeOrAbstain(p thrift.TProcessor, lives func(ctx context.Context, id string) (bool, error)) {
	p.AddToProcessorMap(method, answering(lives))
}

// answering is one method of a processor.
type answering func(ctx context.Context, id string) (bool, error)

// Process implements thrift.TProcessorFunction.
func (lives answering) Process(ctx context.Context, seq int32, in, out thrift.TProtocol) (bool, thrift.TException) {
	var args storm.NimbusIsTopologyNameAllowedArgs
	if err := errors.Join(args.Read(ctx, in), in.ReadMessageEnd(ctx)); err != nil {
		return false, thrift.WrapTException(err)
	}
	answer, err := lives(ctx, args.Name)
	if err != nil {
		return false, thrift.WrapTException(err)
	}
	err = errors.Join(
		out.WriteMessageBegin(ctx, method, thrift.REPLY, seq),
		(&storm.NimbusIsTopologyNameAllowedResult{Success: &answer}).Write(ctx, out),
		out.WriteMessageEnd(ctx), out.Flush(ctx),
	)
	return err == nil, thrift.WrapTException(err)
}
