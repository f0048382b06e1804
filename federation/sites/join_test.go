// SPDX-License-Identifier: Apache-2.0

package sites

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/testbed"
)

// echoHost answers every invitation with its question.
type echoHost struct{ invites bool }

func (h *echoHost) Invites() bool { return h.invites }

func (*echoHost) Admit(_ context.Context, _ string, question json.RawMessage) (any, error) {
	return question, nil
}

func aloneMesh(t *testing.T, name string) *Mesh {
	t.Helper()
	dir := t.TempDir()
	testbed.Must(t, NewIdentity(dir, name))
	cfg := Config{Name: name}
	cfg.Certificate, cfg.Key = Files(dir, name)
	identity, err := LoadIdentity(cfg)
	testbed.Must(t, err)
	return NewMesh(cfg, identity, map[string]Handler{}, zap.NewNop())
}

func TestAStrangerGetsOnlyToPresentAnInvitation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		eu := aloneMesh(t, "eu")
		stranger := aloneMesh(t, "us")
		host := &echoHost{}
		eu.SetHost(host)
		var serving sync.WaitGroup
		defer serving.Wait()
		stranger.dial = func(context.Context, string, string) (net.Conn, error) {
			near, a := net.Pipe()
			b, far := net.Pipe()
			serving.Go(func() { new(line).carry(a, b) })
			serving.Go(func() { new(line).carry(b, a) })
			serving.Go(func() { eu.accept(t.Context(), far, func() { t.Error("a stranger counts as authenticated") }) })
			return near, nil
		}
		join := func(question string) (answer string, err error) {
			_, err = stranger.Join(t.Context(), "eu:1", Fingerprint(eu.identity().own.Leaf), question, &answer)
			return answer, err
		}
		if _, err := join("hello"); !strings.Contains(fmt.Sprint(err), "has no open invitation") {
			t.Errorf("without an invitation: %v", err)
		}
		serving.Wait()
		host.invites = true
		if answer, err := join("hello"); answer != "hello" || err != nil {
			t.Errorf("got %q, %v", answer, err)
		}
		if _, err := join(strings.Repeat("x", maxQuestion)); err == nil {
			t.Error("a question beyond the limit was answered")
		}
		for _, offered := range [][]string{{joinProtocol}, {protocol}, {joinProtocol, protocolWithTerms}} {
			raw, _ := stranger.dial(t.Context(), "", "")
			began := time.Now()
			conn := tls.Client(raw, &tls.Config{NextProtos: offered, Certificates: []tls.Certificate{stranger.identity().own}, InsecureSkipVerify: true})
			if n, _ := io.Copy(io.Discard, conn); n > 0 || time.Since(began) > Patience+time.Second {
				t.Errorf("a silent caller that offers %v got %d bytes, and stayed for %v", offered, n, time.Since(began))
			}
			testbed.Must(t, raw.Close())
		}
	})
}

func TestAnIdleLinkCostsTheSameInALargerFederation(t *testing.T) {
	rate := func(lines string) (bytes int64) {
		synctest.Test(t, func(t *testing.T) {
			a := newWorld(t, lines, func(_ string, p *Peer) { p.Grants = nil }).sites["a"]
			before := a.Status()[0].Sent
			<-time.After(time.Minute)
			bytes = a.Status()[0].Sent - before
		})
		return bytes
	}
	few := rate("ab")
	if many := rate("ab ac ad ae af ag"); many > few*11/10 {
		t.Errorf("%d bytes a minute with 2 sites, and %d with 7", few, many)
	}
}

func TestAChangeOfPeersEndsOnlyTheConnectionsThatItConcerns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newWorld(t, "ab ac ad", func(_ string, p *Peer) { p.Grants = nil }).sites["a"]
		kept := a.link("b").current()
		distrusted := a.link("c")
		cfg := Config{Name: "a", Peers: map[string]Peer{"b": a.link("b").peer(), "c": distrusted.peer()}}
		changed := *a.identity()
		changed.trusted = map[string]*x509.CertPool{"b": a.identity().trusted["b"], "c": a.identity().trusted["d"]}
		a.SetPeers(cfg, &changed)
		<-time.After(Patience)
		if a.link("b").current() != kept || distrusted.current() != nil || len(a.Status()) != 2 {
			t.Errorf("got %+v", a.Status())
		}
	})
}

func TestASiteLearnsThatAPeerRejectsIt(t *testing.T) {
	for _, lines := range []string{"ac", "ab bc"} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, lines, nil)
			c := w.sites["c"]
			cfg := Config{Name: "c", Peers: map[string]Peer{}}
			if relay := c.link("b"); relay != nil {
				cfg.Peers["b"] = relay.peer()
			}
			without := *c.identity()
			without.trusted = map[string]*x509.CertPool{"b": without.trusted["b"]}
			c.SetPeers(cfg, &without)
			<-time.After(time.Minute)
			if s := w.status("a", "c"); !s.Rejects || s.Up || !strings.Contains(s.Why, "taken this site out") {
				t.Errorf("over %s, after the removal: %+v", lines, s)
			}
			w.lines[lines[:2]].cut.Store(true)
			<-time.After(time.Minute)
			if s := w.status("a", "c"); s.Rejects {
				t.Errorf("over %s, after a cut: %+v", lines, s)
			}
		})
	}
}
