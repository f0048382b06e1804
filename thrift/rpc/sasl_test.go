// SPDX-License-Identifier: Apache-2.0

// This file tests the SASL exchange, the limits on unauthenticated connections, and the Guard.

package rpc

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/identity/sasl"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/storm"
)

// digestLogin is a user and a password.
type digestLogin [2]string

func (l digestLogin) Start(_ context.Context, host string) (sasl.Client, error) {
	return sasl.DigestClient("test", host, l[0], l[1], ""), nil
}

func asAnn() ClientConfig {
	return ClientConfig{Login: digestLogin{"ann", "sesame"}, ConnectTimeout: patience, CallTimeout: patience}
}

func onlyAnn() map[string]func() (sasl.Server, error) {
	return map[string]func() (sasl.Server, error){sasl.DigestMD5: func() (sasl.Server, error) {
		return sasl.DigestServer("test", "", func(user string) (string, string, error) {
			if user != "ann" {
				return "", "", errors.New("unknown user")
			}
			return "sesame", user, nil
		}), nil
	}}
}

// whoAmI answers getTopologyConf with the caller's identity.
func whoAmI() *stub {
	return &stub{topologyConf: func(ctx context.Context, _ string) (string, error) {
		return Peer(ctx).Principal + " " + Peer(ctx).Mechanism, nil
	}}
}

func servesAnn(t *testing.T, nimbus *storm.NimbusClient) {
	t.Helper()
	if got, err := nimbus.GetTopologyConf(t.Context(), ""); got != "ann DIGEST-MD5" || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestLogin(t *testing.T) {
	t.Parallel()
	refused := make(chan error, 1)
	s := start(t, Config{Mechanisms: onlyAnn(), FrameTimeout: patience, Refused: func(_ PeerInfo, err error) { refused <- err }}, whoAmI())
	_, nimbus := dialTest(t, s.addr, asAnn())
	servesAnn(t, nimbus)
	for cause, login := range map[string]digestLogin{"wrong password": {"ann", "guess"}, "unknown user": {"eve", "sesame"}} {
		_, err := Dial(t.Context(), s.addr, ClientConfig{Login: login, ConnectTimeout: patience})
		if !errors.Is(err, ErrLogin) || !strings.Contains(err.Error(), sasl.ErrDenied.Error()) || strings.Contains(err.Error(), cause) {
			t.Errorf("%s: the client is told %v", cause, err)
		}
		if err := within(t, refused); !strings.Contains(err.Error(), cause) {
			t.Errorf("%s: the server is told %v", cause, err)
		}
	}
	_, anonymous := dialTest(t, s.addr, ClientConfig{})
	if _, err := anonymous.GetTopologyConf(t.Context(), strings.Repeat("x", 500_000)); !strings.Contains(applicationError(err), "requires a SASL login with DIGEST-MD5") {
		t.Errorf("a client without SASL is told %v", err)
	}
}

// The first bytes of a SASL exchange read as a frame of LargeFrame bytes, for which a supervisor would wait.
func TestLoginToAServerWithoutSASL(t *testing.T) {
	t.Parallel()
	s := start(t, Config{MaxRequest: LargeFrame, FrameTimeout: time.Hour}, whoAmI())
	if _, err := Dial(t.Context(), s.addr, asAnn()); !errors.Is(err, ErrLogin) || !strings.Contains(err.Error(), "does not use SASL") {
		t.Errorf("got %v", err)
	}
}

func TestBadHandshakesAreClosed(t *testing.T) {
	t.Parallel()
	opening := slices.Clip(appendSASL(nil, saslStart, []byte(sasl.DigestMD5)))
	hasty := start(t, Config{Mechanisms: onlyAnn(), FrameTimeout: 20 * time.Millisecond}, whoAmI())
	for _, half := range [][]byte{opening[:3], opening, appendSASL(opening, saslOK, nil)} {
		c := plain(t, hasty.addr)
		_, _ = c.Write(half) // the server may have closed it already
		closedBy(t, c)
	}
	s := start(t, Config{Mechanisms: onlyAnn(), FrameTimeout: time.Hour}, whoAmI())
	for want, sent := range map[string][]byte{
		"above the limit of 65536": append(opening, saslOK, 0x80, 0, 0, 0),
		"above the limit of 20":    {saslStart, 0x7f, 0xff, 0xff, 0xff},
		"offers the SASL":          appendSASL(nil, saslStart, []byte("ANONYMOUS")),
		"not a SASL message":       append(opening, request(t, "getClusterInfo", 1, 1, &storm.NimbusGetClusterInfoArgs{})...),
	} {
		c := plain(t, s.addr)
		if _, err := c.Write(sent); err != nil {
			t.Fatal(err)
		}
		if _, _, err := readSASL(c, maxSASLMessage); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
		closedBy(t, c)
	}
}

func TestUnauthenticatedConnectionsDisplaceNobody(t *testing.T) {
	t.Parallel()
	s := start(t, Config{Mechanisms: onlyAnn(), MaxConns: 2, FrameTimeout: time.Hour}, whoAmI())
	flood := func() {
		first := plain(t, s.addr)
		for range 2 * maxExtra {
			plain(t, s.addr)
		}
		closedBy(t, first)
	}
	_, first := dialTest(t, s.addr, asAnn())
	servesAnn(t, first)
	flood()
	_, second := dialTest(t, s.addr, asAnn())
	servesAnn(t, second)
	flood()
	servesAnn(t, first)
	servesAnn(t, second)
	if n := s.conns.len(); n > 2+maxExtra {
		t.Errorf("%d connections are open", n)
	}
	testbed.Until(t, "both rest", func() bool { return s.idleCount() == 2 })
	_, third := dialTest(t, s.addr, asAnn()) // It takes the place of an idle one.
	servesAnn(t, third)
}

// idleConn is a connection that can only be closed.
type idleConn struct{ net.Conn }

func (idleConn) Close() error { return nil }

func TestAFloodEvictsOnlyItsOwnHandshakes(t *testing.T) {
	t.Parallel()
	s := New(Config{Mechanisms: onlyAnn()}, storm.NewNimbusProcessor(nil), zap.NewNop())
	from := func(host byte) *conn {
		c := &conn{server: s, raw: idleConn{}, peer: PeerInfo{Addr: &net.TCPAddr{IP: net.IPv4(192, 0, 2, host)}}}
		s.conns.add(c)
		return c
	}
	slow := from(1)
	for range 10_000 {
		from(2)
	}
	if _, ok := s.conns.promote(slow); !ok || s.conns.len() != maxPending {
		t.Errorf("the other host's handshake survived: %t; %d connections are open", ok, s.conns.len())
	}
}

func TestGuard(t *testing.T) {
	t.Parallel()
	type key struct{}
	guard := func(ctx context.Context, method string, encoded []byte) (context.Context, error) {
		var args storm.NimbusGetTopologyConfArgs
		switch {
		case method != "getTopologyConf" || Decode(ctx, encoded, &args) != nil:
			return nil, fmt.Errorf("no %s", method)
		case args.ID == "theirs":
			return nil, &Refusal{Result: &storm.NimbusGetTopologyConfResult{Aze: &storm.AuthorizationException{Msg: "not yours"}}}
		}
		return context.WithValue(ctx, key{}, "guarded"), nil
	}
	s := start(t, Config{Guard: guard, Encoded: map[string]EncodedFunc{"getNimbusConf": func(context.Context, []byte) ([]byte, bool) {
		t.Error("a refused call reached its handler")
		return nil, false
	}}}, &stub{topologyConf: func(ctx context.Context, _ string) (string, error) { return fmt.Sprint(ctx.Value(key{})), nil }})
	_, nimbus := dialTest(t, s.addr, ClientConfig{})
	_, err := nimbus.GetTopologyConf(t.Context(), "theirs")
	if denied, ok := errors.AsType[*storm.AuthorizationException](err); !ok || denied.Msg != "not yours" {
		t.Errorf("got %v", err)
	}
	if _, err := nimbus.GetNimbusConf(t.Context()); applicationError(err) != "6 no getNimbusConf" {
		t.Errorf("got %v", err)
	}
	if got, err := nimbus.GetTopologyConf(t.Context(), "mine"); got != "guarded" || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
	if !slices.Contains(s.Methods(), "submitTopology") {
		t.Errorf("the methods are %v", s.Methods())
	}
}

// recordingConn reads from and writes to memory.
type recordingConn struct {
	net.Conn
	in  io.Reader
	out bytes.Buffer
}

func (c *recordingConn) Read(p []byte) (int, error)  { return c.in.Read(p) }
func (c *recordingConn) Write(p []byte) (int, error) { return c.out.Write(p) }

func FuzzSASL(f *testing.F) {
	f.Add(appendSASL(appendSASL(appendSASL(nil, saslStart, []byte(sasl.DigestMD5)), saslOK, nil), saslComplete, []byte(`username="ann"`)))
	f.Add(appendSASL(appendSASL(nil, saslOK, []byte(`nonce="n",algorithm=md5-sess`)), saslComplete, []byte("rspauth=0")))
	f.Add(appendSASL(nil, saslComplete, nil))
	f.Add(framed(appendHeader(nil, 1, "getLeader", 7)))
	f.Add(appendHeader(nil, 1, "getLeader", 7))
	server := &Server{cfg: Config{Mechanisms: onlyAnn()}}
	f.Fuzz(func(t *testing.T, input []byte) {
		nc := &recordingConn{in: bytes.NewReader(input)}
		c := &conn{server: server, nc: nc, frames: frameReader{r: nc}}
		if err := c.login(); err == nil || c.peer.Principal != "" || nc.out.Len() > 4096 {
			t.Errorf("the server ends with %v as %q, after sending %d bytes", err, c.peer.Principal, nc.out.Len())
		}
		if initiateSASL(bytes.NewReader(input), io.Discard, sasl.DigestClient("test", "a", "ann", "sesame", "")) == nil {
			t.Error("the client accepts a server that does not know the password")
		}
	})
}
