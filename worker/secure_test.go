// SPDX-License-Identifier: Apache-2.0

package worker

// Tests of a worker's calls to secured ports.

import (
	"context"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/security/thriftauth"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/certtest"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

// tlsNimbus has only a TLS port, and reports who sends heartbeats.
type tlsNimbus struct {
	storm.Nimbus
	port    int
	callers chan string
}

func (n *tlsNimbus) GetLeader(context.Context) (*storm.NimbusSummary, error) {
	return &storm.NimbusSummary{Host: "127.0.0.1", Port: 1, TlsPort: new(int32(n.port))}, nil
}

func (n *tlsNimbus) SendSupervisorWorkerHeartbeat(ctx context.Context, _ *storm.SupervisorWorkerHeartbeat) error {
	n.callers <- rpc.Peer(ctx).Principal
	return nil
}

func TestBeatsReachNimbusWithTheTopologysCertificate(t *testing.T) {
	t.Parallel()
	ca := certtest.New(t)
	nimbus := &tlsNimbus{port: testbed.Port(t), callers: make(chan string, 1)}
	daemon := ca.Issue(t, "daemon", time.Hour, "127.0.0.1")
	machine := config.Conf{
		config.NimbusSeeds: []any{"127.0.0.1"}, config.NimbusThriftTlsPort: int64(nimbus.port), config.NimbusThriftTlsServerOnly: true,
		config.GustTlsKeystorePath: daemon, config.GustTlsTruststorePath: ca.Trust,
		config.NimbusThriftTlsClientKeystorePath: daemon, config.NimbusThriftTlsClientTruststorePath: ca.Trust,
	}
	cfg := rpc.Config{Addr: "127.0.0.1:" + itoa(nimbus.port)}
	if err := thriftauth.Serve(machine, thriftauth.NimbusTLS, nil, &cfg); err != nil {
		t.Fatal(err)
	}
	serve(t, rpc.New(cfg, storm.NewNimbusProcessor(nimbus), zap.NewNop()))
	u := newUpstream(machine, "127.0.0.1", testbed.Port(t), config.NimbusThriftTlsClientKeystorePath)
	defer u.close()
	beat := &storm.SupervisorWorkerHeartbeat{StormID: "t", Executors: []*storm.ExecutorInfo{}}
	if err := u.beat(t.Context(), beat); err == nil || !strings.Contains(err.Error(), config.NimbusThriftTlsClientKeystorePath) {
		t.Fatalf("with only the daemons' keys: %v", err)
	}
	u.secure(config.Merge(machine, config.Conf{config.NimbusThriftTlsClientKeystorePath: ca.Issue(t, "ann", time.Hour)}))
	u.nimbus.RPC.ConnectTimeout, u.nimbus.RPC.CallTimeout = time.Minute, time.Minute
	if err := u.beat(t.Context(), beat); err != nil {
		t.Fatal(err)
	}
	if got := <-nimbus.callers; got != "CN=ann" {
		t.Errorf("the heartbeat came from %q", got)
	}
}
