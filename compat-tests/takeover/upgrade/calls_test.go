// SPDX-License-Identifier: Apache-2.0

// This file makes one of gust's own Thrift calls between release 0.1.0 and this source, in both directions.

package upgrade

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/testbed/releasedapi"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestOwnCallsAcrossReleases(t *testing.T) {
	caller := buildProgram(t, releasedapi.Source(t, releasedapi.First), "caller")
	t.Run("released client", func(t *testing.T) { releasedClient(t, caller) })
	t.Run("released server", func(t *testing.T) { releasedServer(t, caller) })
}

// releasedClient checks that error codes change nothing for release 0.1.0, including the calls that follow on the connection.
func releasedClient(t *testing.T, caller string) {
	addr := serveCall(t, func(_ context.Context, request string) (string, error) {
		switch request {
		case "missing":
			return "", &storm.NotAliveException{Msg: "words is not alive"}
		case "coded":
			return "", extension.WithCode(extension.Unavailable, errors.New("not the leader"))
		}
		return "moved " + request, nil
	})
	out, err := exec.CommandContext(t.Context(), caller, addr, "missing", "coded", "count").CombinedOutput()
	want := `"" words is not alive
"" not the leader
"moved count" <nil>
`
	if err != nil || string(out) != want {
		t.Errorf("the released client printed\n%s(%v), want\n%s", out, err, want)
	}
}

// releasedServer checks that a refusal of release 0.1.0 arrives with its text and the empty code.
func releasedServer(t *testing.T, caller string) {
	server := exec.CommandContext(t.Context(), caller, "serve")
	server.Stderr = os.Stderr
	input, inErr := server.StdinPipe()
	output, outErr := server.StdoutPipe()
	if err := errors.Join(inErr, outErr, server.Start()); err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := errors.Join(input.Close(), server.Wait()); err != nil {
			t.Error(err)
		}
	}()
	var addr string
	if _, err := fmt.Fscanln(output, &addr); err != nil {
		t.Fatal(err)
	}
	client, method := dialCall(t, addr), extension.Bind[string, string](extension.Move)
	for request, text := range map[string]string{"missing": "words is not alive", "plain": "no free slot"} {
		_, err := method.Ask(t.Context(), client, request)
		if got, ok := errors.AsType[*extension.Error](err); !ok || *got != (extension.Error{Message: text}) {
			t.Errorf("%s: the error is %#v, want %q without a code", request, err, text)
		}
	}
	if answer, err := method.Ask(t.Context(), client, "count"); answer != "moved count" || err != nil {
		t.Errorf("the answer is %q, %v", answer, err)
	}
}

func serveCall(t *testing.T, do func(context.Context, string) (string, error)) string {
	t.Helper()
	processor := storm.NewNimbusProcessor(nil)
	extension.Bind[string, string](extension.Move).Serve(processor, do)
	server := rpc.New(rpc.Config{Addr: "127.0.0.1:0"}, processor, zap.NewNop())
	addr, err := server.Listen()
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan error, 1)
	go func() { done <- server.Run(t.Context()) }()
	t.Cleanup(func() {
		if err := <-done; err != nil && !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	})
	return addr.String()
}

func dialCall(t *testing.T, addr string) *storm.NimbusClient {
	t.Helper()
	client, err := rpc.Dial(t.Context(), addr, rpc.ClientConfig{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Close() })
	return storm.NewNimbusClient(client)
}
