// SPDX-License-Identifier: Apache-2.0

// This file builds pools of certificates.

package certs

import (
	"crypto/x509"

	"github.com/gust-stream/gust/internal/format/textfile"
)

// Pool returns a pool of the certificates.
func Pool(certificates []*x509.Certificate) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, c := range certificates {
		pool.AddCert(c)
	}
	return pool
}

// PEMPool returns a pool of the certificates in the content of a PEM file, or nil if it has none.
func PEMPool(content []byte) *x509.CertPool {
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(textfile.UTF8(content)) {
		return nil
	}
	return pool
}
