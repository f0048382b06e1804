// SPDX-License-Identifier: Apache-2.0

// What a client can do before it has logged in, on a server that requires a login.

package server

import (
	"encoding/binary"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/identity/sasl"
	"github.com/gust-stream/gust/zookeeper/jute"
	"github.com/gust-stream/gust/zookeeper/tree"
)

func requireLogin(c *Config) {
	c.HandshakeTimeout = wait
	c.Logins = &Logins{Required: true, Admins: []string{"digest:" + digest([]byte("daemons:sesame"))}, Topologies: "/storms", DigestMD5: func() sasl.Server {
		return sasl.DigestServer("zookeeper", "zk-sasl-md5", func(user string) (string, string, error) { return "sesame", user, nil })
	}}
}

func authBody(login string) []byte {
	return jute.AppendBuffer(jute.AppendString(jute.AppendInt(nil, 0), "digest"), []byte(login))
}

func TestAnOutsiderLeavesNoTrace(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := start(t, dir, requireLogin)
	for _, c := range []struct {
		op   jute.Op
		body []byte
		want jute.Code
	}{
		{jute.OpCreate, createBody("/a", nil, 0), jute.LoginRequired},
		{jute.OpGetChildren, jute.AppendBool(jute.AppendString(nil, "/"), true), jute.LoginRequired},
		{jute.OpAuth, authBody("daemons:guess"), jute.AuthFailed},
		{jute.OpSASL, jute.AppendBuffer(nil, []byte("no ticket")), jute.AuthFailed},
		{jute.OpCloseSession, nil, jute.OK},
	} {
		outsider := dialRaw(t, s.addr)
		outsider.hello(40_000)
		if code := outsider.ask(c.op, c.body); code != c.want || outsider.receive() != nil {
			t.Errorf("request %d gives %v, want %v and a closed connection", c.op, code, c.want)
		}
	}
	large := dialRaw(t, s.addr)
	large.hello(40_000)
	if _, err := large.nc.Write(binary.BigEndian.AppendUint32(nil, maxLoginFrame+1)); err != nil || large.receive() != nil {
		t.Errorf("a large frame before the login does not end the connection: %v", err)
	}
	word := dialRaw(t, s.addr)
	_, _ = io.WriteString(word.nc, "srvr")
	if text, _ := io.ReadAll(word.nc); !strings.Contains(string(text), "requires a login") {
		t.Errorf("srvr gives %q", text)
	}
	if err := s.stop(); err != nil {
		t.Fatal(err)
	}
	if zxid := s.metrics.zxid.Load(); zxid != 0 {
		t.Errorf("outsiders have caused %d transactions", zxid)
	}
}

func TestASessionIsResumedOnlyAfterTheLogin(t *testing.T) {
	t.Parallel()
	s := start(t, t.TempDir(), requireLogin)
	owner := dialRaw(t, s.addr)
	owner.hello(40_000)
	if code := owner.ask(jute.OpAuth, authBody("daemons:sesame")); code != jute.OK {
		t.Fatal(code)
	}
	owner.create("/mine")
	next := dialRaw(t, s.addr)
	next.send(helloFrame(40_000, owner.session, owner.password))
	next.receive()
	owner.create("/still-mine")
	if code := next.ask(jute.OpAuth, authBody("daemons:sesame")); code != jute.OK || owner.receive() != nil {
		t.Fatalf("the login gives %v, or the first connection stays open", code)
	}
	if code := next.ask(jute.OpCreate, createBody("/large", make([]byte, 2*maxLoginFrame), 0)); code != jute.OK {
		t.Errorf("a large request after the login gives %v", code)
	}
}

func TestALoginThatStopsHalfwayEnds(t *testing.T) {
	t.Parallel()
	s := start(t, t.TempDir(), func(c *Config) { requireLogin(c); c.HandshakeTimeout = 100 * time.Millisecond })
	c := dialRaw(t, s.addr)
	frames := jute.AppendBuffer(jute.AppendBuffer(nil, helloFrame(40_000, 0, nil)), requestFrame(1, jute.OpSASL, jute.AppendBuffer(nil, []byte{})))
	_, _ = c.nc.Write(frames) // after a pause of this process the server may have closed the connection already
	for c.receive() != nil {  // it fails unless the server closes the connection
	}
}

func TestConnectionsWithoutALoginAreBounded(t *testing.T) {
	t.Parallel()
	s := start(t, t.TempDir(), requireLogin, func(s *Server) { s.conns.maxWaiting = min(s.conns.maxWaiting, 2) })
	var clients []*rawClient
	for i := range 4 {
		c := dialRaw(t, s.addr)
		c.hello(40_000)
		if clients = append(clients, c); i == 0 && c.ask(jute.OpAuth, authBody("daemons:sesame")) != jute.OK {
			t.Fatal("the login is refused")
		}
	}
	if clients[1].receive() != nil {
		t.Error("the oldest connection without a login stays open")
	}
	clients[0].create("/admitted")
}

// FuzzLogin sends any frames to a server that requires a login. Without the password they change nothing.
func FuzzLogin(f *testing.F) {
	f.Add(requestFrame(1, jute.OpSASL, jute.AppendBuffer(nil, []byte{})), requestFrame(2, jute.OpSASL, jute.AppendBuffer(nil, []byte(`username="a"`))))
	f.Add(requestFrame(1, jute.OpAuth, authBody("a:b")), requestFrame(2, jute.OpCreate, createBody("/a", nil, 0)))
	f.Add(requestFrame(1, jute.OpPing, nil), requestFrame(2, jute.OpSASL, []byte{0x7f, 0xff, 0xff, 0xff}))
	st := &store{dir: f.TempDir(), log: zap.NewNop(), secret: make([]byte, secretSize)}
	f.Fuzz(func(t *testing.T, first, second []byte) {
		cfg := Config{Addr: "unused:0", Dir: st.dir}
		requireLogin(&cfg)
		cfg.Logins.Admins = []string{"digest:daemons:no hash looks like this"}
		s, err := New(cfg, zap.NewNop())
		if err != nil {
			t.Fatal(err)
		}
		near, far := net.Pipe()
		defer func() { _, _ = near.Close(), far.Close() }()
		c := newConn(s, near, 1)
		e := newEngine(s, st, recovered{tree: tree.New(), log: &logWriter{f: lazyFile{}, off: fileHeader, allocated: 1 << 62}})
		e.handle(request{c: c, kind: kindHello, frame: helloFrame(4000, 0, nil)})
		for _, frame := range [][]byte{first, second} {
			e.handle(request{c: c, kind: kindFrame, frame: frame, step: c.stepSASL(frame)})
		}
		if c.admitted || len(e.sessions) > 0 || len(e.cur.log) > frameHeader {
			t.Error("the connection was admitted, or has changed something")
		}
	})
}
