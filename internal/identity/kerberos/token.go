// SPDX-License-Identifier: Apache-2.0

// This file encodes the tokens of Kerberos's GSS-API mechanism (RFC 4121).

package kerberos

import (
	"bytes"
	"crypto/hmac"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"github.com/oiweiwei/gokrb5.fork/v9/iana/keyusage"
	"github.com/oiweiwei/gokrb5.fork/v9/types"
	"golang.org/x/crypto/cryptobyte"
)

// The encoded object identifiers of the mechanisms. Windows has a second one for Kerberos.
const (
	oidKerberos        = "\x06\x09\x2a\x86\x48\x86\xf7\x12\x01\x02\x02"
	oidWindowsKerberos = "\x06\x09\x2a\x86\x48\x82\xf7\x12\x01\x02\x02"
	oidSPNEGO          = "\x06\x06\x2b\x06\x01\x05\x05\x02"
)

// The identifiers of the tokens.
const (
	idAPRequest = "\x01\x00"
	idAPReply   = "\x02\x00"
	idWrap      = "\x05\x04"
)

// An authenticator's checksum of this type holds the flags of the GSS-API.
const (
	gssChecksumType = 0x8003
	gssMutual       = 2
	gssSequence     = 8
	gssIntegrity    = 32
)

// The header of a wrap token, and its flags.
const (
	wrapHeaderBytes = 16
	wrapByAcceptor  = 1
	wrapSealed      = 2
)

func frame(id string, message []byte) []byte {
	return element(application(0), []byte(oidKerberos+id), message)
}

func unframe(token []byte, id string) ([]byte, error) {
	var content cryptobyte.String
	if input := cryptobyte.String(token); input.ReadASN1(&content, application(0)) {
		for _, oid := range []string{oidKerberos, oidWindowsKerberos} {
			if message, ok := bytes.CutPrefix(content, []byte(oid+id)); ok {
				return message, nil
			}
		}
	}
	return nil, errors.New("the token is not a Kerberos token")
}

// initiate makes a client's first token. Like Java's SASL client, it does not ask for mutual authentication.
func (t *ticket) initiate(now time.Time) ([]byte, session, error) {
	s := session{key: types.EncryptionKey{KeyType: t.key.KeyType, KeyValue: make([]byte, len(t.key.KeyValue))}, sequence: uint32(random30())}
	_, _ = rand.Read(s.key.KeyValue) // it never fails
	options := make([]byte, 24)
	options[0], options[20] = 16, gssSequence|gssIntegrity // between them is the hash of the channel bindings, of which there are none
	message, err := t.present(types.Authenticator{
		Cksum: types.Checksum{CksumType: gssChecksumType, Checksum: options}, SubKey: s.key, SeqNumber: int64(s.sequence),
	}, now, keyusage.AP_REQ_AUTHENTICATOR)
	return frame(idAPRequest, message), s, err
}

// session is one side of a security context. Each side sends one wrap token, and both tokens have the same sequence number.
type session struct {
	key      types.EncryptionKey
	sequence uint32
	acceptor bool
}

func wrapUsage(byAcceptor bool) uint32 {
	if byAcceptor {
		return keyusage.GSSAPI_ACCEPTOR_SEAL
	}
	return keyusage.GSSAPI_INITIATOR_SEAL
}

// wrap signs a payload.
func (s session) wrap(payload []byte) ([]byte, error) {
	header := binary.BigEndian.AppendUint64([]byte(idWrap+"\x00\xff\x00\x00\x00\x00"), uint64(s.sequence))
	if s.acceptor {
		header[2] = wrapByAcceptor
	}
	sum, err := checksum(slices.Concat(payload, header), s.key, wrapUsage(s.acceptor))
	header[5] = byte(len(sum.Checksum))
	return slices.Concat(header, payload, sum.Checksum), err
}

// unwrap checks the peer's token, which may be signed or encrypted, and returns its payload.
func (s session) unwrap(token []byte) ([]byte, error) {
	invalid := errors.New("the peer's Kerberos token is malformed, or is not signed with the session's key")
	if len(token) <= wrapHeaderBytes || len(token) > MaxTokenBytes || string(token[:2]) != idWrap ||
		(token[2]&wrapByAcceptor != 0) == s.acceptor || uint32(binary.BigEndian.Uint64(token[8:])) != s.sequence {
		return nil, invalid
	}
	header, body := slices.Clone(token[:wrapHeaderBytes]), token[wrapHeaderBytes:]
	extra, rotation := int(binary.BigEndian.Uint16(header[4:])), int(binary.BigEndian.Uint16(header[6:]))%len(body)
	body = slices.Concat(body[rotation:], body[:rotation])
	clear(header[6:8])
	if header[2]&wrapSealed != 0 { // the plaintext is the payload, extra bytes of padding, and the header
		plain, err := decrypt(body, s.key, wrapUsage(!s.acceptor))
		if err != nil || len(plain) < extra+wrapHeaderBytes || !bytes.HasSuffix(plain, header) {
			return nil, invalid
		}
		return plain[:len(plain)-extra-wrapHeaderBytes], nil
	}
	if extra > len(body) { // the checksum has extra bytes
		return nil, invalid
	}
	clear(header[4:6])
	payload, signature := body[:len(body)-extra], body[len(body)-extra:]
	if sum, err := checksum(slices.Concat(payload, header), s.key, wrapUsage(!s.acceptor)); err != nil || !hmac.Equal(sum.Checksum, signature) {
		return nil, invalid
	}
	return payload, nil
}
