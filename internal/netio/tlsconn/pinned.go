// SPDX-License-Identifier: Apache-2.0

// This file connects to a server whose certificate is known by its hash.

package tlsconn

import (
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"net"
)

// HashOf returns the SHA-256 hash of a certificate in hexadecimal.
func HashOf(certificate []byte) string {
	sum := sha256.Sum256(certificate)
	return hex.EncodeToString(sum[:])
}

// Pinned runs the client's handshake with a gateway that has published the hash of its certificate. It returns conn itself if hash is "".
func Pinned(conn net.Conn, hash string) (net.Conn, error) {
	if hash == "" {
		return conn, nil
	}
	return Client(conn, &tls.Config{
		MinVersion:         tls.VersionTLS13,
		InsecureSkipVerify: true,
		VerifyConnection: func(state tls.ConnectionState) error {
			if HashOf(state.PeerCertificates[0].Raw) != hash {
				return errors.New("the server's certificate is not the one that the gateway has published")
			}
			return nil
		},
	})
}
