// SPDX-License-Identifier: Apache-2.0

// This file makes the authorities, the key stores and the trust stores.

package secure

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"software.sslmate.com/src/go-pkcs12"

	"github.com/gust-stream/gust/internal/identity/certs"
	"github.com/gust-stream/gust/internal/identity/keystore"
	"github.com/gust-stream/gust/internal/security/thriftauth"
	"github.com/gust-stream/gust/internal/security/workerauth"
)

// The files in the directory of a host or a user, apart from the conf.
const (
	caCertificate = "ca.crt"           // the main authority, for browsers and curl
	trustStore    = "trust.p12"        // the same for Java
	hostStore     = "host.p12"         // the daemons' key
	peersStore    = "peers.pem"        // whom the daemons accept: both authorities, and the revocation list
	workerStore   = "worker.p12"       // the workers' key
	workerTrust   = "worker-trust.p12" // the workers' authority
	metricsToken  = "metrics.token"
	userStore     = "user.p12"
	userPEM       = "user.pem"
	userPassword  = "user.password"
)

const (
	// daemonUser is the common name of every host's certificate, so that a new host changes no other host's conf.
	daemonUser = "gust-daemon"
	// supervisorUser takes its place for a host that runs only a supervisor.
	supervisorUser = thriftauth.SupervisorName
	// workerName has a space, which userPattern does not match.
	workerName  = workerauth.CommonName
	userPattern = "^([^ ]+)$"
	// trustPassword is no secret, as a trust store has no key. Java insists on having one.
	trustPassword  = "changeit"
	authorityYears = 20
)

// files maps file names to their contents.
type files map[string][]byte

func (f files) write(dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	for name, content := range f {
		if err := writeSecret(filepath.Join(dir, name), content); err != nil {
			return err
		}
	}
	return nil
}

// newPair uses P-256, which Java, browsers and OpenSSL all accept.
func newPair(template x509.Certificate, issuer *certs.Pair) (certs.Pair, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return certs.Pair{}, fmt.Errorf("make a key: %w", err)
	}
	return certs.Sign(template, key, issuer)
}

func (c *Cluster) createAuthorities() (err error) {
	id := rand.Text()[:8] // browsers confuse two authorities of the same name
	if c.main, err = createAuthority(c.path(mainCAFile), "gust cluster "+id); err != nil {
		return err
	}
	c.workers, err = createAuthority(c.path(workersCAFile), "gust workers "+id)
	return err
}

func createAuthority(path, name string) (certs.Pair, error) {
	pair, err := newPair(x509.Certificate{
		Subject: pkix.Name{CommonName: name}, NotAfter: time.Now().AddDate(authorityYears, 0, 0),
		IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
	}, nil)
	if err != nil {
		return pair, err
	}
	key, err := pair.KeyPEM()
	if err != nil {
		return pair, err
	}
	return pair, certs.WriteNew(path, append(key, pair.CertificatePEM()...), 0o600)
}

func readAuthority(path string) (certs.Pair, error) {
	pair, err := keystore.File{Path: path}.Key()
	if err != nil {
		return certs.Pair{}, err
	}
	key, ok := pair.PrivateKey.(crypto.Signer)
	if !ok || pair.Leaf == nil || !pair.Leaf.IsCA {
		return certs.Pair{}, fmt.Errorf("%s does not hold a certificate authority", path)
	}
	return certs.Pair{Certificate: pair.Leaf, Key: key}, nil
}

// sign makes a member's keys, and notes the certificate in m.
func (c *Cluster) sign(m *member, until time.Time) (files, error) {
	if end := c.main.Certificate.NotAfter; time.Now().After(end) {
		return nil, fmt.Errorf("the authority expired on %s; create a new one with \"gust secure init\"", end.Format(time.DateOnly))
	}
	template := x509.Certificate{Subject: pkix.Name{CommonName: m.Name}, NotAfter: until, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}
	if m.Kind == Host {
		template = machineTemplate(m.user(), m.Name, until)
		template.DNSNames, template.IPAddresses = m.names()
	}
	pair, err := newPair(template, &c.main)
	if err != nil {
		return nil, err
	}
	m.Serials, m.Expires = append(m.Serials, pair.Certificate.SerialNumber.Text(16)), pair.Certificate.NotAfter
	if m.Kind == User {
		// The key chains of macOS and older Windows cannot import AES. The password is long enough for the older format.
		store, errStore := encodeKey(pkcs12.LegacyDES, pair, c.main, m.Password)
		key, errKey := pair.KeyPEM()
		return files{userStore: store, userPEM: append(key, pair.CertificatePEM()...), userPassword: []byte(m.Password + "\n")}, errors.Join(errStore, errKey)
	}
	// The workers' certificate has no host names, so it cannot pass for a daemon's with a client that checks them.
	worker, err := newPair(machineTemplate(workerName, m.Name, until), &c.workers)
	if err != nil {
		return nil, err
	}
	ofHost, errHost := encodeKey(pkcs12.Modern2023, pair, c.main, m.Password)
	ofWorker, errWorker := encodeKey(pkcs12.Modern2023, worker, c.workers, c.record.Secrets.Workers)
	return files{hostStore: ofHost, workerStore: ofWorker}, errors.Join(errHost, errWorker)
}

// user returns the name by which the daemons of a host log in.
func (m Member) user() string {
	if m.SupervisorOnly {
		return supervisorUser
	}
	return daemonUser
}

func machineTemplate(name, host string, until time.Time) x509.Certificate {
	const longestUnit = 64
	return x509.Certificate{
		Subject: pkix.Name{CommonName: name, OrganizationalUnit: []string{host[:min(len(host), longestUnit)]}}, NotAfter: until,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
}

// names returns the names under which a host is reached. They include the first label of its name, and loopback for the metrics ports.
func (m Member) names() (names []string, addresses []net.IP) {
	all := slices.Concat([]string{m.Name}, m.Aliases, []string{"localhost", "127.0.0.1", "::1"})
	if short, _, _ := strings.Cut(m.Name, "."); net.ParseIP(m.Name) == nil {
		all = append(all, short)
	}
	for i, name := range all {
		switch ip := net.ParseIP(name); {
		case slices.Contains(all[:i], name):
		case ip != nil:
			addresses = append(addresses, ip)
		default:
			names = append(names, name)
		}
	}
	return names, addresses
}

func encodeKey(format *pkcs12.Encoder, pair, issuer certs.Pair, password string) ([]byte, error) {
	return format.Encode(pair.Key, pair.Certificate, []*x509.Certificate{issuer.Certificate}, password)
}

// trustFiles returns the files that are the same for all hosts, and for all users.
func (c *Cluster) trustFiles() (map[Kind]files, error) {
	main, errMain := pkcs12.Modern2023.EncodeTrustStore([]*x509.Certificate{c.main.Certificate}, trustPassword)
	workers, errWorkers := pkcs12.Modern2023.EncodeTrustStore([]*x509.Certificate{c.workers.Certificate}, trustPassword)
	revoked, errRevoked := c.revocationList()
	return map[Kind]files{
		User: {caCertificate: c.main.CertificatePEM(), trustStore: main},
		Host: {
			caCertificate: c.main.CertificatePEM(), trustStore: main, workerTrust: workers, metricsToken: []byte(c.record.Secrets.Metrics + "\n"),
			peersStore: slices.Concat(c.main.CertificatePEM(), c.workers.CertificatePEM(), revoked),
		},
	}, errors.Join(errMain, errWorkers, errRevoked)
}

// revocationList is valid for as long as the authority, because nothing fetches a newer one.
func (c *Cluster) revocationList() ([]byte, error) {
	ca := c.main.Certificate
	list := &x509.RevocationList{ThisUpdate: ca.NotBefore, NextUpdate: ca.NotAfter}
	for _, m := range c.record.Members {
		if m.Revoked.IsZero() {
			continue
		}
		for _, text := range m.Serials {
			serial, ok := new(big.Int).SetString(text, 16)
			if !ok {
				return nil, fmt.Errorf("%s has the serial number %.80q, which is not hexadecimal", c.path(recordFile), text)
			}
			list.RevokedCertificateEntries = append(list.RevokedCertificateEntries, x509.RevocationListEntry{SerialNumber: serial, RevocationTime: m.Revoked})
		}
	}
	list.Number = big.NewInt(int64(len(list.RevokedCertificateEntries)))
	der, err := x509.CreateRevocationList(rand.Reader, list, ca, c.main.Key)
	if err != nil {
		return nil, fmt.Errorf("make the revocation list: %w", err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "X509 CRL", Bytes: der}), nil
}
