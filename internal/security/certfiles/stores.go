// SPDX-License-Identifier: Apache-2.0

// This file lists the stores of a conf, and reads them.

package certfiles

import (
	"crypto/x509"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/identity/keystore"
)

// Store is a file of certificates that the conf names.
type Store struct {
	keystore.File
	ConfKey    string // the first conf key that names it
	Private    bool   // it holds a private key
	ForWorkers bool   // workers read it
}

// Named returns each store that a conf names, once.
func Named(conf config.Conf) (all []Store) {
	for _, key := range conf.Keys() {
		s := Store{ConfKey: key, Path: conf.String(key, "")}
		switch prefix := strings.TrimSuffix(key, ".path"); {
		case s.Path == "" || strings.HasPrefix(key, "topology."):
			continue
		case strings.HasSuffix(key, ".keystore.path"), strings.HasSuffix(key, ".truststore.path"):
			s.Password = conf.String(prefix+".password", "")
			s.Private = strings.HasSuffix(prefix, ".keystore")
		case strings.HasSuffix(key, ".tls.client.key.path"):
			s.Certificates = conf.String(strings.TrimSuffix(prefix, "key")+"cert.path", "")
			s.Private = true
		case key == config.GustSiteKey:
			s.Certificates = conf.String(config.GustSiteCertificate, "")
			s.Private = true
		default:
			continue
		}
		s.ForWorkers = strings.HasPrefix(key, "storm.messaging.") || strings.HasPrefix(key, "storm.zookeeper.ssl.")
		if i := slices.IndexFunc(all, func(other Store) bool { return other.Path == s.Path && other.Private == s.Private }); i >= 0 {
			all[i].ForWorkers = all[i].ForWorkers || s.ForWorkers
		} else {
			all = append(all, s)
		}
	}
	return all
}

// Read returns the chain of a private key, or the certificates of a trust store.
func (s Store) Read() ([]*x509.Certificate, error) {
	if !s.Private {
		return s.TrustedCertificates()
	}
	pair, err := s.Key()
	if err != nil {
		return nil, err
	}
	return x509.ParseCertificates(slices.Concat(pair.Certificate...))
}

// Deciding returns the certificate with which a store stops working. That is the first of a chain to expire, and the last of a trust store.
func Deciding(certificates []*x509.Certificate, isChain bool) *x509.Certificate {
	byEnd := func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }
	if isChain {
		return slices.MinFunc(certificates, byEnd)
	}
	return slices.MaxFunc(certificates, byEnd)
}
