// SPDX-License-Identifier: Apache-2.0

// This file tests reports of deaths between releases, over a real connection.

package monitor

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/apache/thrift/lib/go/thrift"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

func nimbusWith(t *testing.T, register func(thrift.TProcessor)) *storm.NimbusClient {
	t.Helper()
	processor := storm.NewNimbusProcessor(nil)
	register(processor)
	server := rpc.New(rpc.Config{Addr: "127.0.0.1:0"}, processor, zap.NewNop())
	addr, err := server.Listen()
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { _ = server.Run(t.Context()) })
	client, err := rpc.Dial(t.Context(), addr.String(), rpc.ClientConfig{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Close() })
	return storm.NewNimbusClient(client)
}

// releasedDeaths has the fields that release 0.4.0 accepts and always sends.
type releasedDeaths struct {
	Topology   string          `json:"topology"`
	Supervisor string          `json:"supervisor"`
	Port       int64           `json:"port"`
	Ago        []time.Duration `json:"ago"`
	Why        string          `json:"why"`
}

func releasedCall() extension.Method[releasedDeaths, struct{}] {
	return extension.Bind[releasedDeaths, struct{}]("sendGustDeaths1")
}

func TestNimbusGetsTheCauseFromEachRelease(t *testing.T) {
	t.Parallel()
	causes := make(chan errcode.Code, 1)
	nimbus := nimbusWith(t, func(p thrift.TProcessor) { ServeDeaths(p, func(d Deaths) { causes <- d.Cause }) })
	if err := (Deaths{Why: "in other words", Cause: errcode.NotLaunched}).Report(t.Context(), nimbus); err != nil {
		t.Fatal(err)
	}
	if got := <-causes; got != errcode.NotLaunched {
		t.Errorf("the cause is %q", got)
	}
	for why, want := range map[string]errcode.Code{
		OutOfMemory + "exited with code 1":              errcode.OutOfMemory,
		"it could not be launched: no java":             errcode.NotLaunched,
		fmt.Sprintf("exited with code %d", PlannedExit): errcode.PlannedExit,
		"exited with code 175":                          errcode.UnexplainedExit,
		"exited with code 1: no such class":             errcode.ExplainedExit,
		"no heartbeat for 30s":                          errcode.Other,
	} {
		if _, err := releasedCall().Ask(t.Context(), nimbus, releasedDeaths{Why: why}); err != nil {
			t.Fatal(err)
		}
		if got := <-causes; got != want {
			t.Errorf("%s: the cause is %q, want %q", why, got, want)
		}
	}
}

func TestAnOlderNimbusGetsTheReportWithoutItsCause(t *testing.T) {
	t.Parallel()
	reports := make(chan releasedDeaths, 1)
	nimbus := nimbusWith(t, func(p thrift.TProcessor) {
		releasedCall().Serve(p, func(_ context.Context, d releasedDeaths) (struct{}, error) {
			reports <- d
			return struct{}{}, nil
		})
	})
	if err := (Deaths{Why: "exited", Cause: errcode.Other}).Report(t.Context(), nimbus); err != nil {
		t.Fatal(err)
	}
	if got := <-reports; got.Why != "exited" {
		t.Errorf("the report is %+v", got)
	}
}
