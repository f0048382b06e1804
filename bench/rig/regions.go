// SPDX-License-Identifier: Apache-2.0

// This file runs regions with Java workers, each behind a long link to a central site.

package rig

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/testbed"
)

// Regions is a set of sites that are all peers. A worker finds its site in the Java property "region".
type Regions struct {
	Sites map[string]*Cluster
	// Gateways has the pids of all gateways.
	Gateways []int
	links    map[[2]string]*testbed.Forwarder
}

// NewRegions starts the sites. Of any two, the one that is named first dials the other over a link with the given round trip.
func (s *Site) NewRegions(ctx context.Context, trip time.Duration, names ...string) (*Regions, error) {
	r := &Regions{Sites: map[string]*Cluster{}, links: map[[2]string]*testbed.Forwarder{}}
	ports, err := testbed.Ports(len(names))
	if err != nil {
		return r, err
	}
	for i, name := range names {
		if err := sites.NewIdentity(s.identities(), name); err != nil && !errors.Is(err, fs.ErrExist) {
			return r, err
		}
		for _, caller := range names[:i] {
			link, err := testbed.NewForwarder(ctx, fmt.Sprint("127.0.0.1:", ports[i]))
			if err != nil {
				return r, err
			}
			link.SetRoundTrip(trip)
			r.links[[2]string{caller, name}] = link
		}
	}
	for i, name := range names {
		if err := r.start(ctx, s, name, ports[i], names); err != nil {
			return r, err
		}
	}
	return r, nil
}

func (r *Regions) start(ctx context.Context, s *Site, name string, port int, all []string) error {
	inner, err := testbed.PortRanges(1, 10)
	if err != nil {
		return err
	}
	own, key := sites.Files(s.identities(), name)
	conf := []string{
		gustcluster.FastPath, "gust.worker.cds.enabled: false", fmt.Sprintf(`worker.childopts: "-Xmx768m -Dregion=%s"`, name),
		"gust.site.name: " + name, fmt.Sprintf("gust.site.certificate: %q", own), fmt.Sprintf("gust.site.key: %q", key),
		fmt.Sprint("gust.federation.port: ", port), fmt.Sprintf("gust.gateway.ports: [%d, %d]", inner[0], inner[0]+9), "gust.federation.peers:",
	}
	for _, peer := range all {
		address := ""
		if link := r.Link(name, peer); link != nil {
			address = link.Addr()
		}
		if other, _ := sites.Files(s.identities(), peer); peer != name {
			conf = append(conf, fmt.Sprintf("  - {name: %s, address: %q, certificate: %q, may: [run]}", peer, address, other))
		}
	}
	c, err := s.NewCluster(Three, name, Shape{Slots: 1, Conf: conf})
	if err != nil {
		return err
	}
	r.Sites[name] = c
	if _, err := c.Start(ctx); err != nil {
		return err
	}
	pid, err := c.StartGateway(ctx)
	r.Gateways = append(r.Gateways, pid)
	return err
}

// Link returns the link over which one site dials another, or nil.
func (r *Regions) Link(caller, callee string) *testbed.Forwarder {
	return r.links[[2]string{caller, callee}]
}

// Stop ends all that has been started.
func (r *Regions) Stop() (err error) {
	for _, c := range r.Sites {
		err = errors.Join(err, c.Stop(), c.DropStateMemory())
	}
	for _, link := range r.links {
		link.Close()
	}
	return err
}
