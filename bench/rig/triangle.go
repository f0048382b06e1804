// SPDX-License-Identifier: Apache-2.0

// This file runs three whole sites. Each gateway is in a network namespace, with an emulated line to each other one.

package rig

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/testbed/netem"
)

// TriangleShape describes the sites and their lines.
type TriangleShape struct {
	Names []string
	Trip  time.Duration
	// MTU is that of the lines, and Compress is the peers' setting.
	MTU      int
	Compress bool
}

// Triangle is three sites with one supervisor each. There is one at a time, and it takes root's rights.
type Triangle struct {
	Sites map[string]*Cluster
	shape TriangleShape
	lines map[[2]string]*netem.Link
}

// NewTriangle starts the sites. Their lines have no limit at first.
func (s *Site) NewTriangle(ctx context.Context, shape TriangleShape) (*Triangle, error) {
	t := &Triangle{Sites: map[string]*Cluster{}, shape: shape, lines: map[[2]string]*netem.Link{}}
	peers, err := t.layLines(ctx, s.identities())
	for i := 0; i < len(shape.Names) && err == nil; i++ {
		err = t.start(ctx, s, i, peers[shape.Names[i]])
	}
	if err != nil {
		return nil, errors.Join(err, t.Stop())
	}
	return t, nil
}

// besideGateway returns the addresses of this machine and of a site's gateway, on the fast link between them.
func besideGateway(site int) (outside, inside string) {
	return fmt.Sprint(network, 4*site+1), fmt.Sprint(network, 4*site+2)
}

// layLines makes the namespaces and the lines, and returns the entries of each site's peers.
func (t *Triangle) layLines(ctx context.Context, identities string) (map[string][]string, error) {
	if err := removeSpaces(); err != nil {
		return nil, err
	}
	peers := map[string][]string{}
	for i, name := range t.shape.Names {
		outside, inside := besideGateway(i)
		space, link := spacePrefix+name, fmt.Sprint(linkPrefix, "site", i)
		in := "ip -n " + space + " "
		if err := commands("ip netns add "+space, in+"link set lo up", "ip link add "+link+" type veth peer name "+link+" netns "+space,
			"ip addr add "+outside+"/30 dev "+link, "ip link set "+link+" up", in+"addr add "+inside+"/30 dev "+link, in+"link set "+link+" up"); err != nil {
			return nil, err
		}
		// The manual advises this for a fast line with a long round trip.
		if err := inSpace(ctx, space, "echo 4096 16384 33554432 > /proc/sys/net/ipv4/tcp_wmem").Run(); err != nil {
			return nil, fmt.Errorf("raise tcp_wmem: %w", err)
		}
		if err := sites.NewIdentity(identities, name); err != nil && !errors.Is(err, fs.ErrExist) {
			return nil, err
		}
		for _, other := range t.shape.Names[:i] {
			pair, first := [2]string{name, other}, 100+2*len(t.lines)
			ends := [2]netem.End{{Space: space, Address: fmt.Sprint(network, first)}, {Space: spacePrefix + other, Address: fmt.Sprint(network, first+1)}}
			line, err := netem.Open(ctx, netem.Config{Ends: ends, MTU: t.shape.MTU})
			if err != nil {
				return nil, err
			}
			t.lines[pair] = line
			for k, site := range pair {
				certificate, _ := sites.Files(identities, pair[1-k])
				peers[site] = append(peers[site], fmt.Sprintf(`{name: %s, address: "%s:6629", certificate: %q, may: [run], compress: %t}`,
					pair[1-k], ends[1-k].Address, certificate, t.shape.Compress))
			}
		}
	}
	t.Set(0, "")
	return peers, nil
}

func (t *Triangle) start(ctx context.Context, s *Site, i int, peers []string) error {
	name := t.shape.Names[i]
	outside, inside := besideGateway(i)
	certificate, key := sites.Files(s.identities(), name)
	c, err := s.NewCluster(Three, name, Shape{Slots: 1, Hosts: []string{outside}, Center: outside, Conf: []string{
		"gust.worker.cds.enabled: false", "gust.site.name: " + name, fmt.Sprintf("gust.site.certificate: %q", certificate),
		fmt.Sprintf("gust.site.key: %q", key), "gust.gateway.host: " + inside, "gust.federation.peers: [" + strings.Join(peers, ", ") + "]",
	}})
	if err != nil {
		return err
	}
	t.Sites[name] = c
	if _, err := c.Start(ctx); err != nil {
		return err
	}
	_, err = c.StartGateway(ctx, "ip", "netns", "exec", spacePrefix+name)
	return err
}

// Set limits each line to a rate in bits a second, or not with 0. It cuts the lines of one site, unless that is "".
func (t *Triangle) Set(rate int64, cut string) {
	for pair, line := range t.lines {
		each := netem.Conditions{Delay: t.shape.Trip / 2, Rate: rate}
		if slices.Contains(pair[:], cut) {
			each.Loss = 1
		}
		line.Set(each, each)
	}
}

// Carried returns the bytes of all packets that the lines have carried, with their IP headers.
func (t *Triangle) Carried() (bytes int64) {
	for _, line := range t.lines {
		bytes += line.Carried()
	}
	return bytes
}

// Stop ends the sites, and removes their namespaces.
func (t *Triangle) Stop() (err error) {
	for _, c := range t.Sites {
		err = errors.Join(err, c.Stop(), c.DropStateMemory())
	}
	for _, line := range t.lines {
		err = errors.Join(err, line.Close())
	}
	return errors.Join(err, removeSpaces())
}
