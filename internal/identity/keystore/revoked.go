// SPDX-License-Identifier: Apache-2.0

// This file refuses the certificates that a trust store's revocation lists name.

package keystore

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"

	"github.com/gust-stream/gust/internal/disk/regularfile"
)

// serial identifies a certificate by its issuer's encoded name and its number.
type serial struct{ issuer, number string }

// revocationCheck returns a VerifyConnection for the revocation lists in a PEM trust store, or nil if they name no certificate. Unlike
// VerifyPeerCertificate, that function also runs when a session is resumed. A list is trusted because it is in the trust store, so
// its signature and dates are not checked.
func (f File) revocationCheck() (func(tls.ConnectionState) error, error) {
	data, err := regularfile.ReadFile(f.Path)
	if err != nil {
		return nil, fmt.Errorf("read trust store: %w", err)
	}
	revoked := map[serial]bool{}
	lists := bytes.Count(data, []byte(pemMagic+"X509 CRL-"))
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "X509 CRL" {
			continue
		}
		list, err := x509.ParseRevocationList(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("read the revocation list in %s: %w", f.Path, err)
		}
		for _, entry := range list.RevokedCertificateEntries {
			revoked[serial{string(list.RawIssuer), entry.SerialNumber.String()}] = true
		}
		lists--
	}
	if lists > 0 { // pem.Decode passes over what it cannot read
		return nil, fmt.Errorf("read the revocation list in %s: it is cut off or damaged", f.Path)
	}
	if len(revoked) == 0 {
		return nil, nil
	}
	return func(state tls.ConnectionState) error {
		for _, c := range state.PeerCertificates {
			if revoked[serial{string(c.RawIssuer), c.SerialNumber.String()}] {
				return fmt.Errorf("the certificate of %s is revoked", c.Subject)
			}
		}
		return nil
	}, nil
}
