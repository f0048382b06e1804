// SPDX-License-Identifier: Apache-2.0

// This file has the handshake in which two daemons agree on TLS, and prove to each other that they know the site's key. Nothing else is
// read before it succeeds.
//
//  1. Both send a greeting with a nonce. A machine with TLS ends its nonce with offersTLS or requiresTLS, which a release without TLS
//     takes for random bytes.
//  2. If both have TLS, they run its handshake on the same connection. If one side requires TLS and the other side does not offer it, both
//     give up.
//  3. Both send an HMAC of the two greetings, and of a value that is unique to the TLS connection.
//
// An attacker can therefore neither remove an offer of TLS, nor use a certificate without the key to relay between two daemons. The HMAC
// also covers the sender's role, so that it cannot be reflected back.

package peer

import (
	"bytes"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
)

const (
	magic     = "GUSTPEER"
	nonceSize = 32
	helloSize = len(magic) + 4 + nonceSize

	offersTLS   = "TLS:MAY."
	requiresTLS = "TLS:MUST"
)

var errKey = errors.New("the peer does not know this site's key")

// Greet runs the handshake without TLS, on either side of a connection.
func Greet(rw io.ReadWriter, key []byte, dialed bool) error {
	greetings, _, err := exchangeGreetings(rw, "", dialed)
	if err != nil {
		return err
	}
	return prove(rw, key, greetings, dialed)
}

// Greet runs the handshake on either side of a connection, within the connection's deadline. It returns the connection to use from now on,
// which is encrypted if both sides offer TLS. The result and conn have the same deadlines, and closing either closes the other.
func (t *TLS) Greet(conn net.Conn, key []byte, dialed bool) (net.Conn, error) {
	greetings, encrypted, err := exchangeGreetings(conn, t.offer(), dialed)
	if err != nil {
		return nil, err
	}
	var binding []byte
	if encrypted {
		if conn, binding, err = t.encrypt(conn, dialed); err != nil {
			return nil, fmt.Errorf("greet: %w", err)
		}
	}
	if err := prove(conn, key, slices.Concat(greetings, binding), dialed); err != nil {
		return nil, err
	}
	return conn, nil
}

// exchangeGreetings returns the greetings of the dialer and of the listener, in this order, and whether both offer TLS.
func exchangeGreetings(rw io.ReadWriter, offer string, dialed bool) (both []byte, encrypted bool, _ error) {
	nonce := make([]byte, nonceSize)
	_, _ = rand.Read(nonce) // crypto/rand.Read never returns an error.
	copy(nonce[nonceSize-len(offer):], offer)
	mine := slices.Concat(binary.LittleEndian.AppendUint32([]byte(magic), Version), nonce)
	if _, err := rw.Write(mine); err != nil {
		return nil, false, fmt.Errorf("greet: %w", err)
	}
	theirs := make([]byte, helloSize)
	if _, err := io.ReadFull(rw, theirs); err != nil {
		return nil, false, fmt.Errorf("greet: %w", err)
	}
	if string(theirs[:len(magic)]) != magic {
		return nil, false, errors.New("greet: the other side does not speak the replication protocol")
	}
	if v := binary.LittleEndian.Uint32(theirs[len(magic):]); v != Version {
		return nil, false, fmt.Errorf("greet: the peer speaks version %d, this is %d", v, Version)
	}
	required := bytes.HasSuffix(theirs, []byte(requiresTLS))
	offered := required || bytes.HasSuffix(theirs, []byte(offersTLS))
	switch {
	case required && offer == "":
		return nil, false, fmt.Errorf("%w: the peer requires TLS, which is off here", ErrTLSMismatch)
	case !offered && offer == requiresTLS:
		return nil, false, fmt.Errorf("%w: this machine requires TLS, which is off on the peer", ErrTLSMismatch)
	case !dialed:
		mine, theirs = theirs, mine
	}
	return slices.Concat(mine, theirs), offered && offer != "", nil
}

// prove sends the HMAC of the handshake's transcript and checks the other side's HMAC, which proves that both know the key.
func prove(rw io.ReadWriter, key, transcript []byte, dialed bool) error {
	code := func(who byte) []byte {
		h := hmac.New(sha256.New, key)
		h.Write(slices.Concat([]byte{who}, transcript))
		return h.Sum(nil)
	}
	own, other := code('d'), code('l')
	if !dialed {
		own, other = other, own
	}
	if _, err := rw.Write(own); err != nil {
		return fmt.Errorf("greet: %w", err)
	}
	got := make([]byte, sha256.Size)
	if _, err := io.ReadFull(rw, got); err != nil {
		return fmt.Errorf("greet: %w", err)
	}
	if !hmac.Equal(got, other) {
		return errKey
	}
	return nil
}
