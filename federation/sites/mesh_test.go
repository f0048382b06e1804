// SPDX-License-Identifier: Apache-2.0

// This file connects to a site as peers and as unauthenticated clients.

package sites

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"io/fs"
	"net"
	"os"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/testbed"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// run starts a site that answers "who" with the caller's name.
func run(t *testing.T, dir, name string, peer Peer) (*Mesh, string) {
	t.Helper()
	cfg := Config{Name: name, Peers: map[string]Peer{peer.Name: peer}}
	cfg.Certificate, cfg.Key = Files(dir, name)
	identity, err := LoadIdentity(cfg)
	ln, err2 := net.Listen("tcp", "127.0.0.1:0")
	testbed.Must(t, err, err2)
	m := NewMesh(cfg, identity, map[string]Handler{"who": func(_ context.Context, c *Call) error { return c.Answer(c.From.Name) }}, zap.NewNop())
	var running sync.WaitGroup
	running.Go(func() { m.Run(t.Context(), ln) })
	t.Cleanup(running.Wait)
	return m, ln.Addr().String()
}

func TestOnlyPeersGetIn(t *testing.T) {
	dir, forged := t.TempDir(), t.TempDir()
	testbed.Must(t, NewIdentity(dir, "eu"), NewIdentity(dir, "us"), NewIdentity(forged, "us"), NewIdentity(forged, "mars"))
	ofEU, key := Files(dir, "eu")
	ofUS, _ := Files(dir, "us")
	if info, err := os.Stat(key); err != nil || info.Mode().Perm() != 0o600 || !errors.Is(NewIdentity(dir, "eu"), fs.ErrExist) {
		t.Errorf("the key is open to others, or overwritten: %v, %v", info, err)
	}
	eu, address := run(t, dir, "eu", Peer{Name: "us", Certificate: ofUS})
	for _, c := range [][3]string{{forged, "us", protocol}, {forged, "mars", protocol}, {dir, "us", "gust-sites/0"}} {
		impostor, _ := run(t, c[0], c[1], Peer{Name: "eu", Certificate: ofEU})
		clientConfig := impostor.identity().clientConfig("eu")
		clientConfig.NextProtos = c[2:]
		conn, err := tls.Dial("tcp", address, clientConfig)
		if err == nil {
			_, err = conn.Read(make([]byte, 1)) // a peer would get a heartbeat
			_ = conn.Close()
		}
		if err == nil {
			t.Errorf("%v got in", c)
		}
	}
	for i := range 3 * maxUnauthenticated {
		conn, err := net.Dial("tcp", address)
		testbed.Must(t, err)
		t.Cleanup(func() { _ = conn.Close() })
		_, _ = conn.Write(bytes.Repeat([]byte{byte(i)}, i%8))
	}
	run(t, dir, "us", Peer{Name: "eu", Certificate: ofEU, Address: address})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	testbed.Must(t, testbed.Await(ctx, "us", 10*time.Millisecond, func() (bool, error) { return eu.Status()[0].Up, nil }))
	var who string
	if _, err := eu.Open(ctx, "us", "who", make([]byte, maxQuestion), &who); err == nil {
		t.Error("a question beyond the bound was answered")
	}
	if _, err := eu.Open(ctx, "us", "who", nil, &who); err != nil || who != "eu" {
		t.Errorf("us takes eu for %q: %v", who, err)
	}
}
