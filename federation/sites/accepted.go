// SPDX-License-Identifier: Apache-2.0

// This file keeps everything from a peer whose key no operator of this site has accepted.
//
// Rights are looked up by a site's name, and such a peer may have taken any name. So the mesh refuses each kind of stream to and from it,
// unless that kind is listed as harmless. A new kind is therefore safe by default.

package sites

import (
	"fmt"
	"slices"
)

// FingerprintDigits is how much of a fingerprint operators compare. Nobody can make a certificate that matches 128 given bits.
const FingerprintDigits = 32

// ShortFingerprint returns the part of a fingerprint that operators compare.
func ShortFingerprint(fingerprint string) string {
	return fingerprint[:min(len(fingerprint), FingerprintDigits)]
}

// NotAccepted returns the error for anything that needs a peer's key to be accepted. It leaves the fingerprint out, because that has to come
// from the peer's own operator.
func NotAccepted(here, peer string) error {
	return fmt.Errorf("site %s has not accepted the key of site %s; get the fingerprint that gust site ls shows in %[2]s, "+
		"and run in %[1]s: gust site accept %[2]s FINGERPRINT", here, peer)
}

// Unaccepted says what a Mesh allows with peers that are Peer.Unaccepted, besides heartbeats.
type Unaccepted struct {
	// Serve has the kinds of streams that they may open, and Open those that this site may open to them.
	Serve, Open []string
	// Reads has the kinds whose answers this site believes. It opens them only to peers that are Peer.IsEarlier.
	Reads []string
	// Refused is called for each other stream that one of them opens, and for each refused kind of Reads. It may be nil.
	Refused func(peer string)
}

// SetUnaccepted must be called before Run.
func (m *Mesh) SetUnaccepted(u Unaccepted) { m.unaccepted = u }

func (m *Mesh) checkOpen(to Peer, kind string) error {
	if !to.Unaccepted || slices.Contains(m.unaccepted.Open, kind) {
		return nil
	}
	if !slices.Contains(m.unaccepted.Reads, kind) {
		return NotAccepted(m.name, to.Name)
	}
	if to.IsEarlier {
		return nil
	}
	return m.refuseUnaccepted(to)
}

func (m *Mesh) checkServe(from Peer, kind string) error {
	if !from.Unaccepted || kind == heartbeatKind || slices.Contains(m.unaccepted.Serve, kind) {
		return nil
	}
	return m.refuseUnaccepted(from)
}

func (m *Mesh) refuseUnaccepted(p Peer) error {
	if m.unaccepted.Refused != nil {
		m.unaccepted.Refused(p.Name)
	}
	return NotAccepted(m.name, p.Name)
}
