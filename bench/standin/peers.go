// SPDX-License-Identifier: Apache-2.0

// This file plays the many peers of one site.

package standin

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/internal/testbed"
)

const (
	// Hub is the name of the real site.
	Hub = "hub"
	// These are a gateway's.
	viewKind  = "view"
	viewEvery = 500 * time.Millisecond
)

// Peers are sites with real connections and heartbeats, which exchange views with Hub and share no topology with it. Each answers up to 200 ms late,
// and every tenth, from the first on, keeps going away; its number is the seed of both.
type Peers struct {
	// Conf is what Hub needs in its storm.yaml.
	Conf []string
	// Met counts the peers that Hub has asked for a view; Views are those of both directions.
	Met, Views atomic.Int64

	sites []sites.Config
}

// NewPeers writes the identities of Hub and n peers into an empty directory.
func NewPeers(dir string, n int) (*Peers, error) {
	ports, err := testbed.Ports(1)
	if err != nil {
		return nil, err
	}
	if err := sites.NewIdentity(dir, Hub); err != nil {
		return nil, err
	}
	certificate, key := sites.Files(dir, Hub)
	hub := map[string]sites.Peer{Hub: {Name: Hub, Address: fmt.Sprint("127.0.0.1:", ports[0]), Certificate: certificate}}
	p, listed := &Peers{}, []sites.Peer{}
	for i := range n {
		cfg := sites.Config{Name: fmt.Sprint("peer", i), Peers: hub}
		if err := sites.NewIdentity(dir, cfg.Name); err != nil {
			return nil, err
		}
		cfg.Certificate, cfg.Key = sites.Files(dir, cfg.Name)
		p.sites = append(p.sites, cfg)
		listed = append(listed, sites.Peer{Name: cfg.Name, Certificate: cfg.Certificate, Grants: []sites.Grant{sites.Run, sites.Steer}})
	}
	text, err := json.Marshal(listed)
	p.Conf = []string{
		"gust.site.name: " + Hub, fmt.Sprintf("gust.site.certificate: %q", certificate), fmt.Sprintf("gust.site.key: %q", key),
		fmt.Sprint("gust.federation.port: ", ports[0]), "gust.federation.peers: " + string(text),
	}
	return p, err
}

// Run plays them until ctx ends.
func (p *Peers) Run(ctx context.Context) error {
	all, ctx := errgroup.WithContext(ctx)
	for i := range p.sites {
		all.Go(func() error { return p.play(ctx, i) })
	}
	return all.Wait()
}

func (p *Peers) play(ctx context.Context, i int) error {
	identity, err := sites.LoadIdentity(p.sites[i])
	if err != nil {
		return err
	}
	random := rand.New(rand.NewPCG(uint64(i), 0))
	upTo := func(d time.Duration) time.Duration { return time.Duration(random.Int64N(int64(d))) }
	latency, met := upTo(200*time.Millisecond), sync.OnceFunc(func() { p.Met.Add(1) })
	handlers := map[string]sites.Handler{viewKind: func(ctx context.Context, c *sites.Call) error {
		if err := clock.Wait(ctx, latency); err != nil {
			return err
		}
		met()
		p.Views.Add(1)
		return c.Answer(multisite.View{Terms: multisite.Terms{Run: true}})
	}}
	for err == nil && clock.Wait(ctx, upTo(2*time.Second)) == nil {
		stay := time.Hour
		if i%10 == 0 {
			stay = 2*time.Second + upTo(4*time.Second)
		}
		err = p.visit(ctx, sites.NewMesh(p.sites[i], identity, handlers, zap.NewNop()), stay)
	}
	return err
}

func (p *Peers) visit(ctx context.Context, mesh *sites.Mesh, stay time.Duration) error {
	ln, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0") // nobody calls
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, stay)
	defer cancel()
	var running sync.WaitGroup
	running.Go(func() { mesh.Run(ctx, ln) })
	for clock.Wait(ctx, viewEvery) == nil {
		if stream, err := mesh.Open(ctx, Hub, viewKind, nil, &multisite.View{}); err == nil {
			stream.End()
			p.Views.Add(1)
		}
	}
	running.Wait()
	return nil
}
