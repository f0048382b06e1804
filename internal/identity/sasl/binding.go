// SPDX-License-Identifier: Apache-2.0

// This file binds a DIGEST-MD5 exchange to the TLS connection that carries it. The client appends a value of that connection to its
// nonce. Its proof covers the nonce, so a relay can neither change nor remove the value, and other servers see an ordinary nonce.

package sasl

import (
	"cmp"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"strings"
)

const bindingMark = ".tls-exporter."

// ErrRelayed means that a client knows the password, but is not the other end of the server's connection.
var ErrRelayed = errors.New("the login was made on another TLS connection, so a process between the two ends relays it")

// BoundDigestClient is like [DigestClient], but a [BoundDigestServer] accepts it only if both have the same binding, which is not empty.
func BoundDigestClient(service, host, user, password string, binding []byte) Client {
	cnonce := rand.Text() + bindingMark + hex.EncodeToString(binding)
	return &digestClient{user: user, password: password, uri: service + "/" + host, cnonce: cnonce}
}

// BoundDigestServer is [DigestServer] for a connection with a binding. It also accepts clients that do not bind their logins.
func BoundDigestServer(service, host string, password func(user string) (password, principal string, err error), binding []byte) Server {
	return &digestServer{service: service, host: host, password: password, binding: binding, realm: cmp.Or(host, "default"), nonce: rand.Text()}
}

func checkBinding(cnonce string, binding []byte) error {
	if _, claimed, bound := strings.Cut(cnonce, bindingMark); bound && (len(binding) == 0 || !equal(claimed, hex.EncodeToString(binding))) {
		return ErrRelayed
	}
	return nil
}
