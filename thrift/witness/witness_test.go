// SPDX-License-Identifier: Apache-2.0

package witness_test

import (
	"context"
	"encoding/binary"
	"errors"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/thrift/witness"
)

// stormOnly is a supervisor that runs no topology.
type stormOnly struct{ storm.Supervisor }

func (stormOnly) GetLocalAssignmentForStorm(_ context.Context, id string) (*storm.Assignment, error) {
	return nil, &storm.NotAliveException{Msg: id}
}

func start(t *testing.T, lives func(context.Context, string) bool) string {
	t.Helper()
	processor := storm.NewSupervisorProcessor(stormOnly{})
	if lives != nil {
		witness.Serve(processor, lives)
	}
	server := rpc.New(rpc.Config{Addr: "127.0.0.1:0"}, processor, zap.NewNop())
	addr, err := server.Listen()
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- server.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-done; err != nil && !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	})
	return addr.String()
}

func TestAsk(t *testing.T) {
	t.Parallel()
	addr := start(t, func(_ context.Context, id string) bool { return id == "well" })
	for id, want := range map[string]bool{"well": true, "gone": false, "": false} {
		if got, err := witness.Ask(t.Context(), addr, id); got != want || err != nil {
			t.Errorf("%q lives: %t, %v", id, got, err)
		}
	}
	if got, err := witness.Ask(t.Context(), start(t, nil), "well"); got || err == nil {
		t.Errorf("Storm's supervisor, which does not know the call: %t, %v", got, err)
	}
}

// TestHostileClients sends arguments that are no id. Each is answered or closes its connection, and the next client is served.
func TestHostileClients(t *testing.T) {
	t.Parallel()
	addr := start(t, func(_ context.Context, id string) bool {
		if id != "" && id != "well" {
			t.Errorf("%.20q was taken for an id", id)
		}
		return id == "well"
	})
	for name, args := range map[string]string{
		"none":            "",
		"half an id":      "\x0b\x00\x01\x00\x00\x00\x04we",
		"2 GiB announced": "\x0b\x00\x01\x7f\xff\xff\xffwe",
		"negative length": "\x0b\x00\x01\xff\xff\xff\xff\x00",
		"a number":        "\x08\x00\x01\x00\x00\x00\x07\x00",
		"unknown type":    "\x63\x00\x01\x00",
		"endless list":    "\x0f\x00\x02\x0c\x7f\xff\xff\xff",
		"endless depth":   strings.Repeat("\x0c\x00\x02", 100_000),
	} {
		conn, err := (&net.Dialer{}).DialContext(t.Context(), "tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		call := "\x80\x01\x00\x01\x00\x00\x00\x13gustSupervisorLives\x00\x00\x00\x01" + args
		_, err = conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(call))), call...))
		if err := errors.Join(err, conn.SetDeadline(time.Now().Add(time.Minute))); err != nil {
			t.Fatal(err)
		}
		if _, err := conn.Read(make([]byte, 1)); errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("%s: neither answered nor closed", name)
		}
		_ = conn.Close()
		if lives, err := witness.Ask(t.Context(), addr, "well"); !lives || err != nil {
			t.Errorf("after %s: %t, %v", name, lives, err)
		}
	}
}

// TestLives calls a supervisor, a port that nobody serves, and a process that stands still, whose kernel takes connections.
func TestLives(t *testing.T) {
	t.Parallel()
	still, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = still.Close() }()
	if !witness.Lives(t.Context(), start(t, nil)) {
		t.Error("a supervisor that answers does not live")
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	if witness.Lives(ctx, still.Addr().String()) {
		t.Error("a process that stands still lives")
	}
	_ = still.Close()
	if witness.Lives(t.Context(), still.Addr().String()) {
		t.Error("nobody lives")
	}
}
