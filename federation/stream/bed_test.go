// SPDX-License-Identifier: Apache-2.0

// This file sets up two sites for tests, with real cluster states and hubs, and TLS between them.

package stream

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"

	"go.uber.org/goleak"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/stream/query"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func refused(t *testing.T, err error, why string) {
	t.Helper()
	if !Refused(err) || !strings.Contains(err.Error(), why) {
		t.Fatalf("want a refusal with %q, have %v", why, err)
	}
}

type site struct {
	*Client
	t          *testing.T
	base       *nimbustest.Site
	conf       config.Conf
	name, keys string
	other      *site
	address    string
	answer     sites.Handler // replaces the hub's handler if set
	hub        *Hub
	mesh       *sites.Mesh
	stop       func()
}

func notes() query.Definition {
	return query.Definition{Schema: query.Schema{{Name: "n", Type: query.Int}, {Name: "secret", Type: query.String}}, RetainMB: 1}
}

// pair starts eu, which has the stream notes, and us, which is granted its field n.
func pair(t *testing.T) (eu, us *site) {
	t.Helper()
	t.Parallel()
	keys := t.TempDir()
	testbed.Must(t, sites.NewIdentity(keys, "eu"), sites.NewIdentity(keys, "us"))
	eu, us = &site{name: "eu"}, &site{name: "us"}
	eu.other, us.other = us, eu
	for _, s := range []*site{eu, us} {
		s.t, s.keys, s.base = t, keys, nimbustest.Start(t, nimbustest.Options{Quiet: true})
		s.conf = config.Merge(s.base.Conf, config.Conf{config.GustSiteName: s.name, config.TopologyName: "top"})
		s.Client = NewClient(s.conf)
		s.start()
	}
	testbed.Must(t, eu.Create(t.Context(), "notes", notes()), eu.Grant(t.Context(), "eu/notes", query.Grant{Site: "us", Fields: []string{"n"}}))
	return eu, us
}

// start listens on a new port, and dials the other site if that has been started before.
func (s *site) start() {
	cfg := sites.Config{Name: s.name}
	cfg.Certificate, cfg.Key = sites.Files(s.keys, s.name)
	theirs, _ := sites.Files(s.keys, s.other.name)
	cfg.Peers = map[string]sites.Peer{s.other.name: {Name: s.other.name, Certificate: theirs, Address: s.other.address}}
	identity, err := sites.LoadIdentity(cfg)
	ln, err2 := net.Listen("tcp", "127.0.0.1:0")
	testbed.Must(s.t, err, err2)
	s.address, s.hub = ln.Addr().String(), NewHub(ConfigFrom(s.conf, s.base.Dir, "127.0.0.1"), s.base.State, s.base.Log)
	s.hub.SetAccounts(accountOf)
	answer := s.answer
	if answer == nil {
		answer = s.hub.Answer
	}
	s.mesh = sites.NewMesh(cfg, identity, map[string]sites.Handler{Kind: answer}, s.base.Log)
	s.stop = nimbustest.Background(s.t, "hub", func(ctx context.Context) error {
		var linked sync.WaitGroup
		defer linked.Wait()
		linked.Go(func() { s.mesh.Run(ctx, ln) })
		return s.hub.Run(ctx, s.mesh)
	})
	nimbustest.Until(s.t, "the hub answers", func() bool {
		_, err := s.List(s.t.Context(), "")
		return err == nil && (s.other.mesh == nil || s.mesh.Status()[0].Up && s.other.mesh.Status()[0].Up)
	})
}

func (s *site) restart() {
	s.stop()
	s.start()
}

// publish adds the rows numbered from up to but excluding before, with secrets of about size bytes.
func (s *site) publish(name string, from, before, size int) {
	s.t.Helper()
	p, err := s.Publish(s.t.Context(), name)
	testbed.Must(s.t, err)
	defer p.Close()
	for n := from; n < before; n++ {
		full, err := p.Add(n, fmt.Sprint("hush", n, strings.Repeat(".", size)))
		testbed.Must(s.t, err)
		if full {
			testbed.Must(s.t, p.Flush(s.t.Context()))
		}
	}
	testbed.Must(s.t, p.Flush(s.t.Context()))
}

func (s *site) subscribe(name string, wants Subscription) *Subscriber {
	sub := s.Subscribe(name, wants)
	s.t.Cleanup(sub.Close)
	return sub
}

func (s *site) status() query.Status { return s.hub.list(s.name)[0] }

// upTo collects all results before a row into one delivery, and retries after interruptions.
func upTo(t *testing.T, sub *Subscriber, row int64) (all Delivery) {
	t.Helper()
	nimbustest.Until(t, fmt.Sprint("row ", row), func() bool {
		d, err := sub.Next(t.Context(), batchRows)
		if Refused(err) {
			t.Fatal(err)
		}
		all.Rows, all.Cursor = append(all.Rows, d.Rows...), d.Cursor
		all.Add(d.Counts)
		return err == nil && d.Cursor.Row >= row
	})
	return all
}

// awaitRefusal waits for a refusal, and fails if any row arrives first.
func awaitRefusal(t *testing.T, sub *Subscriber, why string) {
	t.Helper()
	var err error
	nimbustest.Until(t, why, func() bool {
		var d Delivery
		d, err = sub.Next(t.Context(), batchRows)
		if len(d.Rows) > 0 {
			t.Fatalf("got %v", d.Rows)
		}
		return Refused(err)
	})
	refused(t, err, why)
}

func same(t *testing.T, got any, want string) {
	t.Helper()
	if fmt.Sprint(got) != want {
		t.Fatalf("have %v, want %s", got, want)
	}
}
