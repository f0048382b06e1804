// SPDX-License-Identifier: Apache-2.0

// This file fuzzes the parts of gokrb5 that FuzzTokens cannot reach, because a changed token fails its checksum first.

package kerberos

import (
	"bytes"
	"testing"

	"github.com/oiweiwei/gokrb5.fork/v9/crypto"
	"github.com/oiweiwei/gokrb5.fork/v9/iana/etypeID"
	"github.com/oiweiwei/gokrb5.fork/v9/iana/keyusage"
	"github.com/oiweiwei/gokrb5.fork/v9/types"

	"github.com/gust-stream/gust/internal/testbed"
)

// FuzzSealedParts changes a ticket and an authenticator before they are encrypted. Each user of a realm can do the latter.
func FuzzSealedParts(f *testing.F) {
	a := testAcceptor(f)
	message, err := unframe(firstToken(f, issue(f, "ann@R", "HTTP/host@R", a.now()), a.now()), idAPRequest)
	var request apRequest
	var sealed sealedTicket
	testbed.Must(f, err, decode(message, tagAPRequest, &request), decode(request.Ticket.Bytes, tagTicket, &sealed))
	validTicket, err := decrypt(sealed.Part.Cipher, filledKey('k'), keyusage.KDC_REP_TICKET)
	validProof, err2 := decrypt(request.Authenticator.Cipher, filledKey('s'), keyusage.AP_REQ_AUTHENTICATOR)
	testbed.Must(f, err, err2)
	accept := func(tb testing.TB, ticket, proof []byte) (accepted, error) {
		tb.Helper()
		var errs [4]error
		var encoded []byte
		sealed.Part, errs[0] = crypto.GetEncryptedData(ticket, filledKey('k'), keyusage.KDC_REP_TICKET, 0)
		encoded, errs[1] = encode(tagTicket, sealed)
		request.Ticket = rawField(3, encoded)
		request.Authenticator, errs[2] = crypto.GetEncryptedData(proof, filledKey('s'), keyusage.AP_REQ_AUTHENTICATOR, 0)
		encoded, errs[3] = encode(tagAPRequest, request)
		testbed.Must(tb, errs[:]...)
		return a.accept(frame(idAPRequest, encoded))
	}
	_, err = accept(f, validTicket, validProof)
	testbed.Must(f, err)
	f.Add(validTicket, validProof)
	f.Fuzz(func(t *testing.T, ticket, proof []byte) {
		_, _ = accept(t, ticket, validProof) // Only the KDC can make a ticket, so it merely must not crash or hang.
		if result, err := accept(t, validTicket, proof); err == nil && result.client != "ann@R" {
			t.Errorf("accepted as %q", result.client)
		}
	})
}

// FuzzCiphers gives each supported encryption type what a client sends before its login.
func FuzzCiphers(f *testing.F) {
	var keys []types.EncryptionKey
	var valid [][]byte
	for _, c := range [][2]int32{
		{etypeID.AES128_CTS_HMAC_SHA1_96, 16},
		{etypeID.AES256_CTS_HMAC_SHA1_96, 32},
		{etypeID.AES128_CTS_HMAC_SHA256_128, 16},
		{etypeID.AES256_CTS_HMAC_SHA384_192, 32},
	} {
		key := types.EncryptionKey{KeyType: c[0], KeyValue: bytes.Repeat([]byte{'k'}, int(c[1]))}
		sealed, err := crypto.GetEncryptedData([]byte("a ticket"), key, keyusage.KDC_REP_TICKET, 0)
		testbed.Must(f, err)
		keys = append(keys, key)
		valid = append(valid, sealed.Cipher)
	}
	for _, seed := range append(valid, nil, []byte("short")) {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, key := range keys {
			if plain, err := decrypt(data, key, keyusage.KDC_REP_TICKET); err == nil && string(plain) != "a ticket" {
				t.Errorf("type %d accepts the forgery %q", key.KeyType, plain)
			}
		}
	})
}
