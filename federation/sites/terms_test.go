// SPDX-License-Identifier: Apache-2.0

// This file tests a peer that has two gateways.

package sites

import (
	"context"
	"crypto/tls"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
)

// elected is a gateway of the site eu, which answers "term" with its term.
type elected struct {
	*Mesh
	over atomic.Bool
	stop func()
}

func runElected(t *testing.T, dir, address string, term uint64, peer Peer) *elected {
	t.Helper()
	cfg := Config{Name: "eu", Peers: map[string]Peer{peer.Name: peer}}
	cfg.Certificate, cfg.Key = Files(dir, "eu")
	identity, err := LoadIdentity(cfg)
	ln, err2 := net.Listen("tcp", address)
	testbed.Must(t, err, err2)
	e := &elected{Mesh: NewMesh(cfg, identity, map[string]Handler{"term": func(_ context.Context, c *Call) error { return c.Answer(term) }}, zap.NewNop())}
	e.SetTerm(term, func() bool { return !e.over.Load() })
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { e.Run(ctx, ln) })
	e.stop = func() { cancel(); running.Wait() }
	t.Cleanup(e.stop)
	return e
}

func termSeenBy(t *testing.T, m *Mesh) (term uint64) {
	t.Helper()
	if stream, err := m.Open(t.Context(), "eu", "term", nil, &term); err == nil {
		stream.End()
	}
	return term
}

func identities(t *testing.T) (dir, ofEU, ofUS string) {
	t.Helper()
	dir = t.TempDir()
	testbed.Must(t, NewIdentity(dir, "eu"), NewIdentity(dir, "us"))
	ofEU, _ = Files(dir, "eu")
	ofUS, _ = Files(dir, "us")
	return dir, ofEU, ofUS
}

func TestAReplacedGatewayIsNotAcceptedAgain(t *testing.T) {
	t.Parallel()
	dir, ofEU, ofUS := identities(t)
	us, address := run(t, dir, "us", Peer{Name: "eu", Certificate: ofEU})
	peer := Peer{Name: "us", Certificate: ofUS, Address: address}
	runElected(t, dir, "127.0.0.1:0", 1, peer) // it never learns that it has been replaced, and keeps dialing
	testbed.Until(t, "the first gateway", func() bool { return termSeenBy(t, us) == 1 })
	second := runElected(t, dir, "127.0.0.1:0", 2, peer)
	testbed.Until(t, "the second gateway", func() bool { return termSeenBy(t, us) == 2 })
	second.stop()
	testbed.Until(t, "a refusal", func() bool {
		if termSeenBy(t, us) == 1 {
			t.Fatal("the first gateway was accepted again")
		}
		return strings.Contains(us.Status()[0].Why, errEarlierTerm.Error())
	})
}

func TestAPeerFindsTheGatewayThatListens(t *testing.T) {
	t.Parallel()
	dir, ofEU, ofUS := identities(t)
	addresses, peer := []string{testbed.Addr(t), testbed.Addr(t)}, Peer{Name: "us", Certificate: ofUS}
	first := runElected(t, dir, addresses[0], 1, peer)
	us, _ := run(t, dir, "us", Peer{Name: "eu", Certificate: ofEU, Addresses: addresses})
	testbed.Until(t, "the first gateway", func() bool { return termSeenBy(t, us) == 1 })
	first.over.Store(true)
	if _, err := first.Open(t.Context(), "us", "who", nil, new(string)); err == nil || termSeenBy(t, us) != 0 {
		t.Errorf("a gateway whose term is over still opens or serves streams: %v", err)
	}
	runElected(t, dir, addresses[1], 2, peer)
	testbed.Until(t, "the second gateway", func() bool { return termSeenBy(t, us) == 2 })
}

func TestAReleaseWithoutTermsIsSentNone(t *testing.T) {
	t.Parallel()
	dir, ofEU, ofUS := identities(t)
	address := testbed.Addr(t)
	eu := runElected(t, dir, address, 7, Peer{Name: "us", Certificate: ofUS})
	us, _ := run(t, dir, "us", Peer{Name: "eu", Certificate: ofEU})
	raw, err := net.Dial("tcp", address)
	testbed.Must(t, err)
	conn, err := secure(t.Context(), raw, tls.Client, us.identity().clientConfig("eu"))
	testbed.Must(t, err)
	var serving sync.WaitGroup
	t.Cleanup(serving.Wait)
	serving.Go(func() { us.serveSession(t.Context(), us.link("eu"), conn, "us", nil) })
	testbed.Until(t, "an answer", func() bool { return termSeenBy(t, us) == 7 && eu.Status()[0].Up })
}

func TestBadAddressesAreRefused(t *testing.T) {
	for want, entry := range map[string]map[string]any{
		"both address and addresses": {"address": "a:1", "addresses": []any{"b:1"}},
		"missing port":               {"addresses": []any{"a:1", "b"}},
		"lists a:1 twice":            {"addresses": []any{"a:1", "a:1"}},
	} {
		entry["name"], entry["certificate"] = "us", "us.crt"
		_, err := ConfigFrom(config.Conf{config.GustSiteName: "eu", config.GustFederationPeers: []any{entry}})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", want, err)
		}
	}
}
