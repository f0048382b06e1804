// SPDX-License-Identifier: Apache-2.0

// This file implements HTTP's Negotiate scheme (RFC 4559), which carries a Kerberos token inside a SPNEGO token (RFC 4178).

package kerberos

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"time"

	"golang.org/x/crypto/cryptobyte"
	der "golang.org/x/crypto/cryptobyte/asn1"
)

const httpService = "HTTP"

// Negotiate returns the Authorization header for one request to the principal HTTP/host. It waits as [Login.GSSAPI] does.
func (l *Login) Negotiate(ctx context.Context, host string) (string, error) {
	t, err := l.ticketFor(ctx, httpService, host)
	if err != nil {
		return "", err
	}
	token, _, err := t.initiate(l.kdc.now())
	if err != nil {
		return "", err
	}
	return "Negotiate " + base64.StdEncoding.EncodeToString(offerToken(token)), nil
}

// Refused reports that a host has refused the header of [Login.Negotiate], so that the next one has a new ticket.
func (l *Login) Refused(host string) {
	l.note(httpService+"/"+host, func(h *heldTicket) { h.due = time.Time{} })
}

// offerToken makes a NegTokenInit that offers only Kerberos.
func offerToken(token []byte) []byte {
	return element(application(0), []byte(oidSPNEGO), element(field(0), element(der.SEQUENCE,
		element(field(0), element(der.SEQUENCE, []byte(oidKerberos))),
		element(field(2), element(der.OCTET_STRING, token)))))
}

// Negotiate checks the decoded token of an Authorization header, which may also be a bare Kerberos token. It returns the client's
// principal, and the token for the WWW-Authenticate header of the response, if there is one.
func (a *Acceptor) Negotiate(token []byte) (principal string, reply []byte, err error) {
	mechanism, inner, err := readOffer(token)
	if err != nil {
		return "", nil, err
	}
	result, err := a.accept(inner)
	if err != nil {
		return "", nil, err
	}
	if mechanism == nil {
		return result.client, result.reply, nil
	}
	const completed = 0
	fields := [][]byte{element(field(0), element(der.ENUM, []byte{completed})), element(field(1), mechanism)}
	if result.reply != nil {
		fields = append(fields, element(field(2), element(der.OCTET_STRING, result.reply)))
	}
	return result.client, element(field(1), element(der.SEQUENCE, fields...)), nil
}

// readOffer returns the client's preferred mechanism, which must be Kerberos, and its token. Since the server takes the client's first
// choice, the list of mechanisms needs no signature. A token that is not SPNEGO is returned as it is, with a nil mechanism.
func readOffer(token []byte) (mechanism, inner []byte, err error) {
	other := errors.New("the client offers NTLM or another mechanism instead of Kerberos, usually because it has no ticket for this server; " +
		"run kinit, and use the server's full host name in the URL")
	if bytes.HasPrefix(token, []byte("NTLMSSP")) {
		return nil, nil, other
	}
	var content, choice, offer, list, mechanisms, first, wrapped cryptobyte.String
	if input := cryptobyte.String(token); !input.ReadASN1(&content, application(0)) || !bytes.HasPrefix(content, []byte(oidSPNEGO)) {
		return nil, token, nil
	}
	if !content.Skip(len(oidSPNEGO)) || !content.ReadASN1(&choice, field(0)) || !choice.ReadASN1(&offer, der.SEQUENCE) ||
		!offer.ReadASN1(&list, field(0)) || !list.ReadASN1(&mechanisms, der.SEQUENCE) || !mechanisms.ReadASN1Element(&first, der.OBJECT_IDENTIFIER) {
		return nil, nil, errors.New("the SPNEGO token is malformed")
	}
	if string(first) != oidKerberos && string(first) != oidWindowsKerberos ||
		!offer.SkipOptionalASN1(field(1)) || !offer.ReadASN1(&wrapped, field(2)) || !wrapped.ReadASN1Bytes(&inner, der.OCTET_STRING) {
		return nil, nil, other
	}
	return first, inner, nil
}
