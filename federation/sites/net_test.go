// SPDX-License-Identifier: Apache-2.0

// This file runs sites on in-memory links, so that testing/synctest can control their time.

package sites

import (
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/testbed"
)

// line is the simulated network link between two sites. While it is cut, it discards all bytes.
type line struct {
	cut     atomic.Bool
	perByte atomic.Int64 // nanoseconds
}

func (l *line) carry(to, from net.Conn) {
	defer func() { _ = errors.Join(to.Close(), from.Close()) }()
	for b := make([]byte, 16<<10); ; {
		n, err := from.Read(b)
		<-time.After(time.Millisecond + time.Duration(int64(n)*l.perByte.Load()))
		if err == nil && !l.cut.Load() {
			_, err = to.Write(b[:n])
		}
		if err != nil {
			return
		}
	}
}

type listener struct {
	net.Listener
	calls chan net.Conn
	ctx   context.Context
}

func (l listener) Close() error { return nil }

func (l listener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.calls:
		return conn, nil
	case <-l.ctx.Done():
		return nil, net.ErrClosed
	}
}

// world is a set of sites with one-letter names, all of which are peers of each other.
type world struct {
	sites map[string]*Mesh
	lines map[string]*line
}

// newWorld creates sites with links such as "ab bc". Each site grants Relay to all others, unless tune changes its entry
// for a peer.
func newWorld(t *testing.T, lines string, tune func(site string, p *Peer)) world {
	t.Helper()
	w, dir, listeners := world{map[string]*Mesh{}, map[string]*line{}}, t.TempDir(), map[string]listener{}
	for ends := range strings.FieldsSeq(lines) {
		l := &line{}
		w.lines[ends], w.lines[ends[1:]+ends[:1]] = l, l
		for name := range strings.SplitSeq(ends, "") {
			listeners[name] = listener{calls: make(chan net.Conn), ctx: t.Context()}
		}
	}
	for name := range listeners {
		testbed.Must(t, NewIdentity(dir, name))
	}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	for name, ln := range listeners {
		cfg := Config{Name: name, Peers: map[string]Peer{}}
		cfg.Certificate, cfg.Key = Files(dir, name)
		for other := range listeners {
			p := Peer{Name: other, Address: other, Grants: []Grant{Relay}}
			p.Certificate, _ = Files(dir, other)
			if tune != nil {
				tune(name, &p)
			}
			cfg.Peers[other] = p
		}
		delete(cfg.Peers, name)
		identity, err := LoadIdentity(cfg)
		testbed.Must(t, err)
		m := NewMesh(cfg, identity, map[string]Handler{"sink": sink}, zap.NewNop())
		m.dial = func(ctx context.Context, _, to string) (net.Conn, error) {
			l := w.lines[name+to]
			if l == nil || l.cut.Load() {
				return nil, errors.New("no line")
			}
			near, a := net.Pipe()
			b, far := net.Pipe()
			select {
			case listeners[to].calls <- far:
			case <-ctx.Done():
				return nil, ctx.Err()
			}
			running.Go(func() { l.carry(a, b) })
			running.Go(func() { l.carry(b, a) })
			return near, nil
		}
		w.sites[name] = m
		running.Go(func() { m.Run(t.Context(), ln) })
	}
	<-time.After(Patience)
	return w
}

// sink answers with the caller's name, and reads all.
func sink(_ context.Context, c *Call) error {
	if err := c.Answer(c.From.Name); err != nil {
		return err
	}
	_, err := io.Copy(io.Discard, c)
	return err
}

func (w world) status(from, to string) Status {
	for _, s := range w.sites[from].Status() {
		if s.Name == to {
			return s
		}
	}
	return Status{}
}

// openVia checks that the first site of a path such as "abc" reaches the last over exactly that path, and is authenticated
// there.
func (w world) openVia(t *testing.T, path string) *Stream {
	t.Helper()
	from, to, who := path[:1], path[len(path)-1:], ""
	stream, err := w.sites[from].Open(t.Context(), to, "sink", nil, &who)
	if s := w.status(from, to); err != nil || !s.Up || who+strings.Join(s.Via, "")+to != path {
		t.Fatalf("path %s: taken for %q, %+v, %v", path, who, s, err)
	}
	return stream
}
