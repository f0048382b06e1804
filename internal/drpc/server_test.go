// SPDX-License-Identifier: Apache-2.0

// This file tests a server over its ports, with callers and topologies that behave.

package drpc

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func configOf(tb testing.TB, conf config.Conf) Config {
	tb.Helper()
	defaults, err := config.Builtin()
	testbed.Must(tb, err)
	conf = config.Merge(defaults, conf)
	cfg, err := ConfigFrom(conf)
	testbed.Must(tb, err)
	testbed.Must(tb, cfg.Protect(conf, "", nil, nil))
	return cfg
}

// bed is a server on free ports.
type bed struct {
	*Server
	tb testing.TB
	// stop ends the server and waits for it.
	stop func()
}

func start(tb testing.TB, conf config.Conf, changes ...func(*Server)) *bed {
	tb.Helper()
	cfg := configOf(tb, conf)
	cfg.Port, cfg.InvocationsPort, cfg.HTTP.Port, cfg.HTTP.TLSPort, cfg.HTTP.Timeout = 0, 0, min(cfg.HTTP.Port, 0), 0, time.Hour
	listeners, err := cfg.Listen(tb.Context(), "127.0.0.1", nil)
	testbed.Must(tb, err)
	s := New(cfg, Deps{Listeners: listeners, Log: zap.NewNop()})
	s.writeTimeout, s.grace = time.Hour, time.Minute
	for _, change := range changes {
		change(s)
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(tb.Context()))
	ended := make(chan error, 1)
	go func() { ended <- s.Run(ctx) }()
	stop := sync.OnceFunc(func() {
		cancel()
		if err := <-ended; err != nil {
			tb.Error(err)
		}
	})
	tb.Cleanup(stop)
	return &bed{s, tb, stop}
}

func (b *bed) dial(l net.Listener) *rpc.Client {
	b.tb.Helper()
	conn, err := rpc.Dial(b.tb.Context(), l.Addr().String(), rpc.ClientConfig{ConnectTimeout: time.Minute})
	testbed.Must(b.tb, err)
	b.tb.Cleanup(func() { _ = conn.Close() })
	return conn
}

func (b *bed) caller() *storm.DistributedRPCClient {
	return storm.NewDistributedRPCClient(b.dial(b.deps.Listeners.Calls))
}

// serve plays the topology of function f until the test ends. It answers with the arguments and "!", unless they name something else to do.
func (b *bed) serve() {
	ctx, topology := b.tb.Context(), storm.NewDistributedRPCInvocationsClient(b.dial(b.deps.Listeners.Invocations))
	var running sync.WaitGroup
	b.tb.Cleanup(running.Wait)
	running.Go(func() {
		for {
			r, err := topology.FetchRequest(ctx, "f")
			switch {
			case err != nil:
				return
			case r.RequestID == "":
				sleep(time.Millisecond)
			case r.FuncArgs_ == "fail":
				err = topology.FailRequest(ctx, r.RequestID)
			case r.FuncArgs_ == "untyped":
				err = topology.FailRequestV2(ctx, r.RequestID, &storm.DRPCExecutionException{Msg: "own"})
			case r.FuncArgs_ == "large":
				err = topology.Result_(ctx, r.RequestID, strings.Repeat("x", b.cfg.MaxFrame-100))
			default:
				err = topology.Result_(ctx, r.RequestID, r.FuncArgs_+"!")
			}
			if err != nil {
				return
			}
		}
	})
}

// request returns the status and the body of an HTTP request, or the error's text.
func (b *bed) request(method, path, kind, body string) string {
	r, err := http.NewRequestWithContext(b.tb.Context(), method, b.deps.Listeners.HTTP.URL()+path, strings.NewReader(body))
	if err != nil {
		return err.Error()
	}
	r.Header.Set("Content-Type", kind)
	r.Header.Set("Accept", "text/html")
	transport := &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	response, err := transport.RoundTrip(r)
	if err != nil {
		return err.Error()
	}
	text, err := io.ReadAll(response.Body)
	if err = errors.Join(err, response.Body.Close()); err != nil {
		return err.Error()
	}
	media, _, _ := strings.Cut(response.Header.Get("Content-Type"), ";")
	return fmt.Sprint(response.StatusCode, " ", media, " ", string(text))
}

func (b *bed) until(what string, holds func(MetricsSnapshot) bool) {
	b.tb.Helper()
	testbed.Poll{Limit: 2 * time.Minute, Every: time.Millisecond}.Until(b.tb, what, func() bool { return holds(b.MetricsSnapshot()) })
}

// works checks both ways to call the function f, which the test serves.
func (b *bed) works() {
	b.tb.Helper()
	got, err := b.caller().Execute(b.tb.Context(), "f", "a")
	if web := b.request(http.MethodGet, "/drpc/f/b", "", ""); err != nil || got != "a!" || web != "200 text/plain b!" {
		b.tb.Fatalf("Thrift answers %q, %v, and HTTP %q", got, err, web)
	}
}

func TestRoutes(t *testing.T) {
	t.Parallel()
	b := start(t, nil)
	b.serve()
	for _, c := range []struct{ method, path, kind, body, want string }{
		{"GET", "/drpc/f", "", "", "200 text/plain !"},
		{"GET", "/drpc/f/", "", "", "200 text/plain !"},
		{"GET", "/drpc/%66/a%2Fb+%20%C3%A4/?q=1", "", "", "200 text/plain a/b+ ä!"},
		{"POST", "/drpc/f", "application/x-www-form-urlencoded", "<script>a=%20\n", "200 text/plain <script>a=%20\n!"},
		{"POST", "/drpc/f", "text/plain; charset=ISO-8859-1", "\xe4", "200 text/plain ä!"},
		{"POST", "/drpc/f", "text/plain; charset=UTF-16", "", "415 application/json"},
		{"POST", "/drpc/f", "text/plain; charset=utf-16; x", "", "415 application/json"},
		{"POST", "/drpc/f", "not a type", "a", "200 text/plain a!"},
		{"GET", "/drpc/f/fail", "", "", `400 application/json {"error":"FAILED_REQUEST","errorMessage":"Request failed"}`},
		{"GET", "/drpc/f/untyped", "", "", `500 application/json {"error":"Internal Error","errorMessage":"own"}`},
		{"GET", "/drpc/f/a/b", "", "", "404"},
		{"GET", "/drpc/", "", "", "404"},
		{"GET", "/f", "", "", "404"},
		{"POST", "/drpc/f/a", "", "", "405"},
		{"PUT", "/drpc/f", "", "", "405"},
	} {
		if got := b.request(c.method, c.path, c.kind, c.body); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s %s: got %q, want %q", c.method, c.path, got, c.want)
		}
	}
}

func TestTimeoutAndShutdown(t *testing.T) {
	t.Parallel()
	hasty := start(t, nil, func(s *Server) { s.broker.cfg.Timeout = time.Millisecond })
	if got := hasty.request("GET", "/drpc/f", "", ""); got != `504 application/json {"error":"SERVER_TIMEOUT","errorMessage":"Timed Out"}` {
		t.Errorf("a timeout gives %s", got)
	}
	b := start(t, nil)
	caller, web, thrift := b.caller(), make(chan string), make(chan error)
	go func() { web <- b.request("GET", "/drpc/f", "", "") }()
	go func() {
		_, err := caller.Execute(t.Context(), "f", "")
		thrift <- err
	}()
	b.until("two requests", func(f MetricsSnapshot) bool { return f.Functions["f"].Queued == 2 })
	b.stop()
	if got := <-web; got != `503 application/json {"error":"SERVER_SHUTDOWN","errorMessage":"Server Shutting Down"}` {
		t.Errorf("a shutdown gives %s", got)
	}
	if fault, ok := errors.AsType[*storm.DRPCExecutionException](<-thrift); !ok || fault.GetType() != storm.DRPCExceptionType_SERVER_SHUTDOWN {
		t.Errorf("a shutdown gives %v", fault)
	}
}

func TestEachCallerGetsItsOwnResult(t *testing.T) {
	t.Parallel()
	const callers, calls = 64, 6
	b := start(t, config.Conf{config.DrpcServers: []any{"one"}})
	b.serve()
	b.serve()
	var running sync.WaitGroup
	for i := range callers {
		caller := b.caller()
		running.Go(func() {
			for j := range calls {
				args := fmt.Sprint(i, "/", j, strings.Repeat(".", j*j*200))
				if got, err := caller.Execute(t.Context(), "f", args); err != nil || got != args+"!" {
					t.Errorf("%.20s gives %.20q, %v", args, got, err)
				}
			}
		})
	}
	running.Wait()
	b.until("all bytes to be released", func(f MetricsSnapshot) bool { return f.Bytes == 0 && f.Outcomes[Succeeded] == callers*calls })
}

func TestTheLargestArgumentsReachTheTopology(t *testing.T) {
	t.Parallel()
	b := start(t, nil)
	b.serve()
	args := strings.Repeat("x", b.broker.maxArgs())
	if got := b.request("POST", "/drpc/f", "", args); got != "200 text/plain "+args+"!" {
		t.Errorf("the largest arguments give %.200s", got)
	}
	_, err := b.caller().Execute(t.Context(), "f", args+"x")
	if fault, ok := errors.AsType[*storm.DRPCExecutionException](err); !ok || !strings.Contains(fault.Msg, config.DrpcMaxBufferSize) {
		t.Errorf("one more byte gives %v", err)
	}
}

func TestHTTPSWithALogin(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	testbed.Must(t, sites.NewIdentity(dir, "drpc"))
	certificateFile, keyFile := sites.Files(dir, "drpc")
	certificate, err := os.ReadFile(certificateFile)
	key, err2 := os.ReadFile(keyFile)
	store := filepath.Join(dir, "store.pem")
	testbed.Must(t, err, err2, os.WriteFile(store, slices.Concat(key, certificate), 0o600))
	conf := config.Conf{config.DrpcHttpsPort: 1, config.DrpcHttpsKeystorePath: store}
	b := start(t, conf)
	b.serve()
	if b.works(); b.deps.Listeners.HTTP.Plain != nil {
		t.Error("plain HTTP is open beside HTTPS")
	}
	conf[config.DrpcHttpFilter] = "gust.ProxyHeader"
	if got := start(t, conf).request("GET", "/drpc/f", "", ""); !strings.HasPrefix(got, "401") {
		t.Errorf("a caller without a login gets %s", got)
	}
}

func TestUnsupportedProtectionsAreRefused(t *testing.T) {
	t.Parallel()
	defaults, err := config.Builtin()
	testbed.Must(t, err)
	for _, key := range []string{
		config.DrpcThriftTransport, config.DrpcInvocationsThriftTransport, config.StormThriftTransport,
		config.DrpcHttpCredsPlugin, config.DrpcHttpFilter,
	} {
		conf := config.Merge(defaults, config.Conf{key: "com.example.Own"})
		_, refused := config.CheckDaemon(conf, config.DaemonDRPC)
		_, wrong := ConfigFrom(conf)
		if err := errors.Join(refused, wrong); err == nil || !strings.Contains(err.Error(), key) {
			t.Errorf("%s gives %v", key, err)
		}
	}
}
