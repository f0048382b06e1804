// SPDX-License-Identifier: Apache-2.0

// This file creates a site's certificate, and authenticates peers by theirs.

package sites

import (
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/identity/certs"
)

// protocol is negotiated in the TLS handshake (ALPN). It identifies the version of all messages between sites.
const protocol = "gust-sites/3"

// Files returns the paths at which NewIdentity writes a site's certificate and key.
func Files(dir, name string) (certificate, key string) {
	return filepath.Join(dir, name+".crt"), filepath.Join(dir, name+".key")
}

// NewIdentity writes a key and a self-signed certificate that is valid for ten years. It never overwrites a file, and
// returns an error that matches fs.ErrExist instead.
func NewIdentity(dir, name string) error {
	if err := CheckName(name); err != nil {
		return err
	}
	_, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		return fmt.Errorf("make a key: %w", err)
	}
	pair, err := certs.Sign(x509.Certificate{
		Subject:     pkix.Name{CommonName: name},
		DNSNames:    []string{name},
		NotAfter:    time.Now().AddDate(10, 0, 0),
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}, private, nil)
	if err != nil {
		return err
	}
	key, err := pair.KeyPEM()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	certificateFile, keyFile := Files(dir, name)
	if err := certs.WriteNew(keyFile, key, 0o600); err != nil {
		return err
	}
	if err := certs.WriteNew(certificateFile, pair.CertificatePEM(), 0o644); err != nil {
		return errors.Join(err, os.Remove(keyFile))
	}
	return nil
}

// Identity holds a site's key and the certificates that it trusts.
type Identity struct {
	own tls.Certificate
	// trusted has a separate pool for each peer, so that one site's authority cannot vouch for another site.
	trusted map[string]*x509.CertPool
	// texts has the same certificates as PEM, without anything else that their files contain.
	texts map[string]string
}

// Own returns the site's certificate as PEM.
func (id *Identity) Own() string { return pemOf(id.own.Leaf.Raw) }

// Of returns the certificates that are trusted for a peer, as PEM.
func (id *Identity) Of(peer string) string { return id.texts[peer] }

func pemOf(der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
}

// onlyCertificates leaves out the other blocks of a PEM file, which may have a key.
func onlyCertificates(text []byte) string {
	var kept strings.Builder
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			kept.WriteString(pemOf(block.Bytes))
		}
	}
	return kept.String()
}

func (p Peer) readCertificate() ([]byte, error) {
	if p.PEM != "" {
		return []byte(p.PEM), nil
	}
	return os.ReadFile(p.Certificate)
}

// LoadIdentity reads the files that a Config names.
func LoadIdentity(cfg Config) (*Identity, error) {
	own, err := tls.LoadX509KeyPair(cfg.Certificate, cfg.Key)
	if err == nil {
		err = own.Leaf.VerifyHostname(cfg.Name)
	}
	if err != nil {
		return nil, fmt.Errorf("read %s and %s (gust site init %s creates them): %w",
			config.GustSiteCertificate, config.GustSiteKey, cfg.Name, err)
	}
	id := &Identity{own: own, trusted: map[string]*x509.CertPool{}, texts: map[string]string{}}
	for name, p := range cfg.Peers {
		text, err := p.readCertificate()
		if err != nil {
			return nil, fmt.Errorf("read the certificate of site %s: %w", name, err)
		}
		if id.trusted[name] = certs.PEMPool(text); id.trusted[name] == nil {
			return nil, fmt.Errorf("read the certificate of site %s: %s contains no PEM certificate", name, p.Certificate)
		}
		id.texts[name] = onlyCertificates(text)
	}
	return id, nil
}

// clientConfig returns the TLS settings for dialing a peer.
func (id *Identity) clientConfig(peer string) *tls.Config {
	roots := id.trusted[peer]
	if roots == nil { // The peer has just been removed, and nil would stand for the system's authorities.
		roots = x509.NewCertPool()
	}
	return &tls.Config{
		MinVersion: tls.VersionTLS13, NextProtos: []string{protocol}, Certificates: []tls.Certificate{id.own},
		ServerName: peer, RootCAs: roots, VerifyConnection: checkProtocol,
	}
}

// serverConfig returns the TLS settings for one incoming connection. The handshake stores the caller's name in peer.
func (id *Identity) serverConfig(peer *string) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13, NextProtos: []string{protocol}, Certificates: []tls.Certificate{id.own},
		ClientAuth: tls.RequireAnyClientCert, SessionTicketsDisabled: true,
		VerifyConnection: func(s tls.ConnectionState) (err error) {
			if s.NegotiatedProtocol == joinProtocol {
				return nil // The caller gets nothing but the chance to present an invitation.
			}
			*peer, err = id.nameOf(s.PeerCertificates)
			return errors.Join(err, checkProtocol(s))
		},
	}
}

func checkProtocol(s tls.ConnectionState) error {
	if s.NegotiatedProtocol != protocol && s.NegotiatedProtocol != protocolWithTerms {
		return fmt.Errorf("the other end does not speak %s", protocol)
	}
	return nil
}

// nameOf returns the peer that a certificate chain authenticates. The chain must not be empty.
func (id *Identity) nameOf(chain []*x509.Certificate) (string, error) {
	intermediates := certs.Pool(chain[1:])
	for _, name := range chain[0].DNSNames {
		if roots := id.trusted[name]; roots != nil {
			_, err := chain[0].Verify(x509.VerifyOptions{
				DNSName:       name,
				Roots:         roots,
				Intermediates: intermediates,
				KeyUsages:     []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
			})
			if err != nil {
				return "", fmt.Errorf("certificate for site %s: %w", name, err)
			}
			return name, nil
		}
	}
	return "", &unknownSiteError{chain[0].DNSNames}
}

// unknownSiteError is the error for a certificate with no peer's name.
type unknownSiteError struct{ names []string }

func (*unknownSiteError) Error() string {
	return "the certificate names no site that has joined or is listed in " + config.GustFederationPeers
}
