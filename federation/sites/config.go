// SPDX-License-Identifier: Apache-2.0

// This file reads the configuration of the local site and its peers.

package sites

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
)

// Grant is a permission that this site gives to a peer. No grant is needed to send tuples within a topology of which both
// sites run a part.
type Grant string

// The grants.
const (
	// Run lets a peer run parts of its topologies in this site, which means running the peer's code.
	Run Grant = "run"
	// Steer lets a peer kill, activate, deactivate and rebalance those of this site's topologies of which it runs a part.
	Steer Grant = "steer"
	// Relay lets the direct connection to a peer carry connections between sites that cannot reach each other. Both of its
	// ends must grant it.
	Relay Grant = "relay"
)

// Peer is an entry of gust.federation.peers.
type Peer struct {
	Name string `json:"name"`
	// Address is the host:port of the peer's gateway. If it is empty, this site waits for the peer to connect.
	Address string `json:"address"`
	// Addresses replaces Address for a peer that has several gateways, of which only the active one listens.
	Addresses []string `json:"addresses,omitempty"`
	// Certificate is the path of a PEM file with the peer's own certificate, or that of the authority that signed it.
	Certificate string `json:"certificate"`
	// PEM replaces that file for a peer that is not listed in the configuration, but has joined or was introduced.
	PEM    string  `json:"-"`
	Grants []Grant `json:"may"`
	// Workers limits the total workers of the peer's topologies in this site. 0 means no limit.
	Workers int `json:"workers"`
	// MB limits the total size of the JARs and blobs of the peer's topologies in this site. 0 means no limit.
	MB int64 `json:"mb"`
	// User owns the peer's topologies in this site. If it is empty, they belong to the user who runs Nimbus.
	User string `json:"user,omitempty"`
	// Compress enables zstd compression of the data that is sent to the peer.
	Compress bool `json:"compress"`
	// Key identifies the holder of the name of a peer with PEM. It stays the same when that peer replaces its own certificate.
	Key string `json:"-"`
	// Unaccepted is set if no operator of this site has accepted the peer's key. Such a peer is connected, but gets nothing; see accepted.go.
	Unaccepted bool `json:"-"`
	// IsEarlier is set for such a peer if the site has had its key since gust 0.4.0.
	IsEarlier bool `json:"-"`
}

// May reports whether the peer has a grant.
func (p Peer) May(g Grant) bool { return slices.Contains(p.Grants, g) }

// AllAddresses returns all addresses at which the peer is dialed.
func (p Peer) AllAddresses() []string {
	if p.Address != "" {
		return []string{p.Address}
	}
	return p.Addresses
}

// Config describes the local site and its peers. Name is empty if the cluster is not configured as a site.
type Config struct {
	Name string
	// Certificate and Key are the site's own PEM files.
	Certificate, Key string
	Peers            map[string]Peer
}

// CheckName returns an error if name is not a valid site name. Site names appear in certificates, ids and paths.
func CheckName(name string) error {
	if name == "" || len(name) > 32 || name[0] < 'a' || strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789-") != "" {
		return fmt.Errorf("%q is not a valid site name: use up to 32 characters from a-z, 0-9 and -, starting with a letter", name)
	}
	return nil
}

// ConfigFrom reads gust.site.* and gust.federation.peers. It opens no file. The error lists all invalid entries.
func ConfigFrom(conf config.Conf) (Config, error) {
	cfg := Config{
		Name:        conf.String(config.GustSiteName, ""),
		Peers:       map[string]Peer{},
		Certificate: conf.String(config.GustSiteCertificate, ""),
		Key:         conf.String(config.GustSiteKey, ""),
	}
	var peers []Peer
	if err := config.Decode(conf[config.GustFederationPeers], &peers); err != nil {
		return cfg, fmt.Errorf("%s takes a list of {name, address or addresses, certificate, may, workers, mb, user, compress}: %w",
			config.GustFederationPeers, err)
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

// With returns the configuration with a peer, in place of any of that name. It returns an error if the entry is invalid.
func (c Config) With(p Peer) (Config, error) {
	next := c
	next.Peers = map[string]Peer{}
	maps.Copy(next.Peers, c.Peers)
	delete(next.Peers, p.Name)
	if err := next.check(p); err != nil {
		return c, err
	}
	next.Peers[p.Name] = p
	return next, nil
}

func (c Config) check(p Peer) error {
	if _, twice := c.Peers[p.Name]; twice || p.Name == c.Name {
		return errors.New("the name is already used by this site or by another peer")
	}
	if p.Address != "" && len(p.Addresses) > 0 {
		return errors.New("the entry has both address and addresses; list all of the site's gateways in addresses")
	}
	for i, address := range p.AllAddresses() {
		if _, _, err := net.SplitHostPort(address); err != nil {
			return err
		}
		if slices.Contains(p.Addresses[:i], address) {
			return fmt.Errorf("addresses lists %s twice", address)
		}
	}
	if p.Certificate == "" && p.PEM == "" {
		return errors.New("the entry needs a certificate")
	}
	if p.Workers < 0 || p.MB < 0 {
		return errors.New("workers and mb must not be negative")
	}
	if err := c.checkUser(p.User); err != nil {
		return err
	}
	for _, g := range p.Grants {
		if g != Run && g != Steer && g != Relay {
			return fmt.Errorf("the grants in \"may\" must be %s, %s or %s, not %q", Run, Steer, Relay, g)
		}
	}
	return CheckName(p.Name)
}

// checkUser checks the user of a peer that is not in c.Peers yet. The name appears in paths, and after a slash in the owner of keyed state.
func (c Config) checkUser(user string) error {
	if user == "" {
		return nil
	}
	const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-"
	if len(user) > 64 || strings.Trim(user, letters) != "" || user[0] == '.' || user[0] == '-' || user == "root" {
		return fmt.Errorf("%q cannot be its user: use an account other than root, whose name has up to 64 letters, digits, _, . and -", user)
	}
	for _, other := range c.Peers {
		if other.User == user {
			return fmt.Errorf("%s is already the user of site %s, and the two could open each other's keyed state", user, other.Name)
		}
	}
	return nil
}
