// SPDX-License-Identifier: Apache-2.0

// This file defines the messages of RFC 4120, and encodes and encrypts them.

package kerberos

import (
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/jcmturner/gofork/encoding/asn1"
	"github.com/oiweiwei/gokrb5.fork/v9/crypto"
	"github.com/oiweiwei/gokrb5.fork/v9/iana/etypeID"
	"github.com/oiweiwei/gokrb5.fork/v9/types"
	"golang.org/x/crypto/cryptobyte"
	der "golang.org/x/crypto/cryptobyte/asn1"
)

const protocolVersion = 5

// The application tags of the messages. For whole messages they are also the message types.
const (
	tagTicket        = 1
	tagAuthenticator = 2
	tagTicketPart    = 3
	tagASRequest     = 10
	tagTGSRequest    = 12
	tagAPRequest     = 14
	tagAPReply       = 15
	tagAPReplyPart   = 27
	tagError         = 30
)

// The structures leave out trailing fields that gust does not use, which the decoder skips.
type (
	sealedTicket struct {
		Version int                 `asn1:"explicit,tag:0"`
		Realm   string              `asn1:"generalstring,explicit,tag:1"`
		Server  types.PrincipalName `asn1:"explicit,tag:2"`
		Part    types.EncryptedData `asn1:"explicit,tag:3"`
	}
	ticketPart struct {
		Flags     asn1.BitString      `asn1:"explicit,tag:0"`
		Key       types.EncryptionKey `asn1:"explicit,tag:1"`
		Realm     string              `asn1:"generalstring,explicit,tag:2"`
		Client    types.PrincipalName `asn1:"explicit,tag:3"`
		Transited asn1.RawValue       `asn1:"explicit,tag:4"`
		AuthTime  time.Time           `asn1:"generalized,explicit,tag:5"`
		Start     time.Time           `asn1:"generalized,explicit,optional,tag:6"`
		End       time.Time           `asn1:"generalized,explicit,tag:7"`
	}
	apRequest struct {
		Version       int                 `asn1:"explicit,tag:0"`
		Type          int                 `asn1:"explicit,tag:1"`
		Options       asn1.BitString      `asn1:"explicit,tag:2"`
		Ticket        asn1.RawValue       `asn1:"explicit,tag:3"`
		Authenticator types.EncryptedData `asn1:"explicit,tag:4"`
	}
	apReply struct {
		Version int                 `asn1:"explicit,tag:0"`
		Type    int                 `asn1:"explicit,tag:1"`
		Part    types.EncryptedData `asn1:"explicit,tag:2"`
	}
	apReplyPart struct {
		Time     time.Time `asn1:"generalized,explicit,tag:0"`
		Micros   int       `asn1:"explicit,tag:1"`
		Sequence int64     `asn1:"explicit,tag:3"`
	}
	kdcRequest struct {
		Version int            `asn1:"explicit,tag:1"`
		Type    int            `asn1:"explicit,tag:2"`
		Proof   []types.PAData `asn1:"explicit,optional,tag:3"`
		Body    asn1.RawValue  `asn1:"explicit,tag:4"`
	}
	kdcRequestBody struct {
		Options asn1.BitString      `asn1:"explicit,tag:0"`
		Client  types.PrincipalName `asn1:"explicit,optional,tag:1"`
		Realm   string              `asn1:"generalstring,explicit,tag:2"`
		Server  types.PrincipalName `asn1:"explicit,tag:3"`
		Till    time.Time           `asn1:"generalized,explicit,tag:5"`
		Nonce   int                 `asn1:"explicit,tag:7"`
		Types   []int32             `asn1:"explicit,tag:8"`
	}
	kdcReply struct {
		Version int                 `asn1:"explicit,tag:0"`
		Type    int                 `asn1:"explicit,tag:1"`
		Hints   []types.PAData      `asn1:"explicit,optional,tag:2"`
		Realm   string              `asn1:"generalstring,explicit,tag:3"`
		Client  types.PrincipalName `asn1:"explicit,tag:4"`
		Ticket  asn1.RawValue       `asn1:"explicit,tag:5"`
		Part    types.EncryptedData `asn1:"explicit,tag:6"`
	}
	kdcReplyPart struct {
		Key          types.EncryptionKey `asn1:"explicit,tag:0"`
		LastRequests asn1.RawValue       `asn1:"explicit,tag:1"`
		Nonce        int                 `asn1:"explicit,tag:2"`
		KeyExpiry    time.Time           `asn1:"generalized,explicit,optional,tag:3"`
		Flags        asn1.BitString      `asn1:"explicit,tag:4"`
		AuthTime     time.Time           `asn1:"generalized,explicit,tag:5"`
		Start        time.Time           `asn1:"generalized,explicit,optional,tag:6"`
		End          time.Time           `asn1:"generalized,explicit,tag:7"`
		RenewUntil   time.Time           `asn1:"generalized,explicit,optional,tag:8"`
		Realm        string              `asn1:"generalstring,explicit,tag:9"`
		Server       types.PrincipalName `asn1:"explicit,tag:10"`
	}
	errorReply struct {
		Version      int                 `asn1:"explicit,tag:0"`
		Type         int                 `asn1:"explicit,tag:1"`
		ClientTime   time.Time           `asn1:"generalized,optional,explicit,tag:2"`
		ClientMicros int                 `asn1:"optional,explicit,tag:3"`
		Time         time.Time           `asn1:"generalized,explicit,tag:4"`
		Micros       int                 `asn1:"explicit,tag:5"`
		Code         int32               `asn1:"explicit,tag:6"`
		ClientRealm  string              `asn1:"generalstring,optional,explicit,tag:7"`
		Client       types.PrincipalName `asn1:"optional,explicit,tag:8"`
		Realm        string              `asn1:"generalstring,explicit,tag:9"`
		Server       types.PrincipalName `asn1:"explicit,tag:10"`
		Text         string              `asn1:"generalstring,optional,explicit,tag:11"`
		Data         []byte              `asn1:"optional,explicit,tag:12"`
	}
)

// contain turns a panic into an error. gokrb5 panics on some malformed input, such as a ciphertext that is shorter than its checksum.
func contain(err *error) {
	if recover() != nil {
		*err = errors.New("the Kerberos data is malformed")
	}
}

// element encodes one DER element with the given content.
func element(tag der.Tag, content ...[]byte) []byte {
	var b cryptobyte.Builder
	b.AddASN1(tag, func(b *cryptobyte.Builder) {
		for _, part := range content {
			b.AddBytes(part)
		}
	})
	return b.BytesOrPanic() // it fails only for tags above 30
}

func application(tag int) der.Tag { return der.Tag(0x40 | tag).Constructed() }

func field(tag int) der.Tag { return der.Tag(tag).ContextSpecific().Constructed() }

// rawField embeds an encoded value in a structure.
func rawField(tag int, encoded []byte) asn1.RawValue {
	return asn1.RawValue{Class: asn1.ClassContextSpecific, IsCompound: true, Tag: tag, Bytes: encoded}
}

// flagBits returns 32 flags, of which those at the given positions are set.
func flagBits(positions ...int) asn1.BitString {
	bits := asn1.BitString{Bytes: make([]byte, 4), BitLength: 32}
	for _, position := range positions {
		bits.Bytes[position/8] |= 0x80 >> (position % 8)
	}
	return bits
}

// encode encodes a message under its application tag. The tag 0 means none.
func encode(tag int, message any) ([]byte, error) {
	data, err := asn1.Marshal(message)
	if err != nil {
		return nil, fmt.Errorf("encode a Kerberos message: %w", err)
	}
	if tag == 0 {
		return data, nil
	}
	return element(application(tag), data), nil
}

func decode(data []byte, tag int, message any) (err error) {
	defer contain(&err)
	if _, err := asn1.UnmarshalWithParams(data, message, "application,explicit,tag:"+strconv.Itoa(tag)); err != nil {
		return fmt.Errorf("the Kerberos message of type %d is malformed", tag)
	}
	return nil
}

// tagOf returns the application tag with which a message begins.
func tagOf(data []byte) int {
	if len(data) == 0 {
		return 0
	}
	return int(data[0] & 0x1f)
}

// seal encodes and encrypts a message.
func seal(tag int, message any, key types.EncryptionKey, usage uint32) (_ types.EncryptedData, err error) {
	defer contain(&err)
	data, err := encode(tag, message)
	if err != nil {
		return types.EncryptedData{}, err
	}
	return crypto.GetEncryptedData(data, key, usage, 0)
}

// decrypt also checks the integrity of the ciphertext.
func decrypt(ciphertext []byte, key types.EncryptionKey, usage uint32) (_ []byte, err error) {
	defer contain(&err)
	if key.KeyType == etypeID.DES_CBC_CRC || key.KeyType == etypeID.DES_CBC_MD5 { // gokrb5 has these ciphers, whose keys can be guessed.
		return nil, errors.New("the key is one of DES, which gust does not support")
	}
	return crypto.DecryptMessage(ciphertext, key, usage)
}

func checksum(data []byte, key types.EncryptionKey, usage uint32) (_ types.Checksum, err error) {
	defer contain(&err)
	cipher, err := crypto.GetEtype(key.KeyType)
	if err != nil {
		return types.Checksum{}, err
	}
	sum, err := cipher.GetChecksumHash(key.KeyValue, data, usage)
	return types.Checksum{CksumType: cipher.GetHashID(), Checksum: sum}, err
}
