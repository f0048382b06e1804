// SPDX-License-Identifier: Apache-2.0

// This file tests the Gate on a real server: methods without a rule, worker tokens, the checked id and the audit log.

package authz

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/security/audit"
	"github.com/gust-stream/gust/internal/security/thriftauth"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/digesttest"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

// tokens accepts the user name "token" as a worker of ann's topology own-1-1.
type tokens struct{}

func (tokens) Password(user string) (password, principal, topology string, err error) {
	if user != "token" {
		return "", "", "", errors.New("not a token")
	}
	return digesttest.Password(user), "ann", "own-1-1", nil
}

// admitting answers a heartbeat with an exception unless the Gate has checked its topology.
type admitting struct{ storm.Nimbus }

func (admitting) SendSupervisorWorkerHeartbeat(ctx context.Context, hb *storm.SupervisorWorkerHeartbeat) error {
	if !Admits(ctx, hb.StormID) {
		return &storm.NotAliveException{Msg: hb.StormID}
	}
	return nil
}

func heartbeatRules() map[string]Rule {
	target := func(ctx context.Context, args []byte) (Target, error) {
		id, err := HeartbeatID(ctx, args)
		return Target{Name: id, ID: id, Unknown: id == "late-1-1"}, err
	}
	return map[string]Rule{"sendSupervisorWorkerHeartbeat": {Operation: "heartbeat", Exception: 1, Target: target, Tokens: OwnTopology}}
}

func TestGuard(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	conf := config.Merge(digesttest.Conf(t, "ann"), config.Conf{config.GustAuditDir: dir})
	trail, err := audit.Open(conf, "nimbus", "", zap.NewNop())
	testbed.Must(t, err)
	defer func() { testbed.Must(t, trail.Close()) }()
	gate, err := New(conf, Options{Key: config.NimbusAuthorizer, Authenticates: true, Audit: trail})
	testbed.Must(t, err)
	cfg := rpc.Config{Addr: "127.0.0.1:0", FrameTimeout: time.Minute}
	testbed.Must(t, thriftauth.Serve(conf, thriftauth.Nimbus, tokens{}, &cfg))
	gate.Protect(&cfg, heartbeatRules)
	server := rpc.New(cfg, storm.NewNimbusProcessor(admitting{}), zap.NewNop())
	addr, err := server.Listen()
	testbed.Must(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	running.Go(func() { _ = server.Run(ctx) })

	for _, c := range []struct{ user, id, want string }{
		{"token", "own-1-1", ""}, {"token", "other-1-1", "a worker of own-1-1"}, {"ann", "other-1-1", ""}, {"ann", "late-1-1", "NotAlive"},
	} {
		client := storm.NewNimbusClient(digesttest.Dial(t, addr.String(), c.user, ""))
		err := client.SendSupervisorWorkerHeartbeat(ctx, &storm.SupervisorWorkerHeartbeat{StormID: c.id, Executors: []*storm.ExecutorInfo{}})
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
		if err := client.KillTopology(ctx, "own"); err == nil || !strings.Contains(err.Error(), "killTopology is not authorized") {
			t.Errorf("a method without a rule: %v", err)
		}
	}
	if _, err := rpc.Dial(ctx, addr.String(), digesttest.Login(t, "mallory")); err == nil {
		t.Fatal("an unknown user has logged in")
	}
	var text []byte
	testbed.Must(t, testbed.Await(ctx, "the failed login is recorded", time.Millisecond, func() (_ bool, err error) {
		text, err = os.ReadFile(filepath.Join(dir, "nimbus.log"))
		return strings.Contains(string(text), `"host":"127.0.0.1","operation":"handshake","allowed":false`), err
	}))
	const refusal = `"user":"ann","principal":"ann","host":"127.0.0.1","operation":"heartbeat","subject":"other-1-1","allowed":false`
	if !strings.Contains(string(text), refusal) || strings.Contains(string(text), "password-of") {
		t.Errorf("the audit log is:\n%s", text)
	}
}
