// SPDX-License-Identifier: Apache-2.0

// This file reads who this site and its peers are.

package sites

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
)

// Grant is something that a peer may do here. Every peer may send tuples to topologies of which both run a part.
type Grant string

// The grants.
const (
	// Run lets a peer run parts of its topologies here, which is to run its code.
	Run Grant = "run"
	// Steer lets a peer kill, activate, deactivate and rebalance those of this site's topologies of which it runs a part.
	Steer Grant = "steer"
	// Relay lets the line to a peer carry connections between sites that have none of their own. Both its ends must grant it.
	Relay Grant = "relay"
)

// Peer is an entry of gust.federation.peers.
type Peer struct {
	Name string `json:"name"`
	// Address is host:port of its gateway; "" waits for it to call.
	Address string `json:"address"`
	// Certificate is a PEM file: the peer's own certificate, or that of an authority that vouches for it.
	Certificate string  `json:"certificate"`
	Grants      []Grant `json:"may"`
	// Workers bounds the workers of all its topologies here; 0 is no bound.
	Workers int `json:"workers"`
	// MB bounds the JARs and blobs of all its topologies here; 0 is no bound.
	MB int64 `json:"mb"`
	// Compress has what is sent to it compressed by zstd.
	Compress bool `json:"compress"`
}

// May says whether the peer has a grant.
func (p Peer) May(g Grant) bool { return slices.Contains(p.Grants, g) }

// Config is a site and its peers. Without a Name the cluster is no site.
type Config struct {
	Name string
	// Certificate and Key are the site's own PEM files.
	Certificate, Key string
	Peers            map[string]Peer
}

// CheckName refuses what cannot be a site's name, which is part of certificates, ids and paths.
func CheckName(name string) error {
	if name == "" || len(name) > 32 || name[0] < 'a' || strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789-") != "" {
		return fmt.Errorf("%q is no name for a site: it takes up to 32 of a-z, 0-9 and -, a letter first", name)
	}
	return nil
}

// ConfigFrom reads gust.site.* and gust.federation.peers, and opens no file. The error names all faults.
func ConfigFrom(conf config.Conf) (Config, error) {
	cfg := Config{
		Name: conf.String(config.GustSiteName, ""), Peers: map[string]Peer{},
		Certificate: conf.String(config.GustSiteCertificate, ""), Key: conf.String(config.GustSiteKey, ""),
	}
	var peers []Peer
	if err := config.Decode(conf[config.GustFederationPeers], &peers); err != nil {
		return cfg, fmt.Errorf("%s takes a list of {name, address, certificate, may, workers, mb, compress}: %w", config.GustFederationPeers, err)
	}
	var faults []error
	if err := CheckName(cfg.Name); err != nil && (cfg.Name != "" || len(peers) > 0) {
		faults = append(faults, fmt.Errorf("%s: %w", config.GustSiteName, err))
	}
	for _, p := range peers {
		if err := cfg.check(p); err != nil {
			faults = append(faults, fmt.Errorf("%s, site %s: %w", config.GustFederationPeers, p.Name, err))
		}
		cfg.Peers[p.Name] = p
	}
	return cfg, errors.Join(faults...)
}

func (c Config) check(p Peer) error {
	if _, twice := c.Peers[p.Name]; twice || p.Name == c.Name {
		return errors.New("the name is taken")
	}
	if _, _, err := net.SplitHostPort(p.Address); err != nil && p.Address != "" {
		return err
	}
	if p.Certificate == "" {
		return errors.New("it needs a certificate")
	}
	if p.Workers < 0 || p.MB < 0 {
		return errors.New("workers and mb must not be negative")
	}
	for _, g := range p.Grants {
		if g != Run && g != Steer && g != Relay {
			return fmt.Errorf("may takes %s, %s and %s, not %q", Run, Steer, Relay, g)
		}
	}
	return CheckName(p.Name)
}
