// SPDX-License-Identifier: Apache-2.0

// This file implements DIGEST-MD5 (RFC 2831) with the quality of protection "auth".
//
// The client opens with an empty message. The server sends a random nonce, the client answers with a hash over both sides' nonces
// and the password, and the server ends with a second hash that proves that it knows the password too. A server accepts one answer
// for each nonce, so a recorded exchange cannot be replayed. Either side refuses all further steps after an error.

package sasl

import (
	"cmp"
	"crypto/md5"
	"crypto/rand"
	"crypto/subtle"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// ErrDenied is in a server's error if the user is unknown or the password is wrong. The rest of that error says which, and must not
// be sent to the client.
var ErrDenied = errors.New("the user name or the password is not accepted")

var errOver = errors.New("the SASL exchange is already over")

// firstUse is the count of a nonce that is used for the first time.
const firstUse = "00000001"

// stage is the message that one side of an exchange expects next.
type stage uint8

const (
	opening stage = iota
	proving
	over
)

// digest holds the inputs of both hashes.
type digest struct {
	user, realm, password, nonce, cnonce, authzid, uri string
}

// hash returns the client's proof for the method "AUTHENTICATE", and the server's for "".
func (d digest) hash(method string) string {
	sum := func(parts ...string) []byte {
		sum := md5.Sum([]byte(strings.Join(parts, ":")))
		return sum[:]
	}
	a1 := []string{string(sum(latin1(d.user), latin1(d.realm), latin1(d.password))), d.nonce, d.cnonce}
	if d.authzid != "" {
		a1 = append(a1, d.authzid)
	}
	return hex.EncodeToString(sum(hex.EncodeToString(sum(a1...)), d.nonce, firstUse, d.cnonce, "auth", hex.EncodeToString(sum(method, d.uri))))
}

// latin1 converts text to ISO 8859-1 if all its characters exist there, as the RFC demands before hashing.
func latin1(text string) string {
	converted := make([]byte, 0, len(text))
	for _, r := range text {
		if r > 0xff {
			return text
		}
		converted = append(converted, byte(r))
	}
	return string(converted)
}

func equal(a, b string) bool { return subtle.ConstantTimeCompare([]byte(a), []byte(b)) == 1 }

// DigestClient returns the client's side of a DIGEST-MD5 exchange. authzid may be "".
func DigestClient(service, host, user, password, authzid string) Client {
	return &digestClient{user: user, password: password, authzid: authzid, uri: service + "/" + host, cnonce: rand.Text()}
}

type digestClient struct {
	digest
	stage stage
}

func (*digestClient) Mechanism() string { return DigestMD5 }

func (c *digestClient) Step(challenge []byte) (response []byte, done bool, err error) {
	stage := c.stage
	if stage == opening && challenge == nil {
		return []byte{}, false, nil
	}
	c.stage = over
	if stage == over {
		return nil, false, errOver
	}
	got, err := parseDirectives(challenge)
	if err != nil {
		return nil, false, err
	}
	if stage == proving {
		if !equal(got["rspauth"], c.hash("")) {
			return nil, false, errors.New("the server did not prove that it knows the password")
		}
		return nil, true, nil
	}
	offered := strings.FieldsFunc(cmp.Or(got["qop"], "auth"), func(r rune) bool { return r == ',' || r == ' ' })
	if !slices.Contains(offered, "auth") {
		return nil, false, fmt.Errorf("the server demands the quality of protection %.64q, and only \"auth\" is supported", got["qop"])
	}
	if got["nonce"] == "" || !strings.EqualFold(got["algorithm"], "md5-sess") {
		return nil, false, errors.New("the server's DIGEST-MD5 challenge lacks a nonce or the algorithm md5-sess")
	}
	c.realm, c.nonce, c.stage = got["realm"], got["nonce"], proving
	response = fmt.Appendf(nil, "charset=utf-8,username=%s,realm=%s,nonce=%s,nc=%s,cnonce=%s,digest-uri=%s,response=%s,qop=auth",
		quote(c.user), quote(c.realm), quote(c.nonce), firstUse, quote(c.cnonce), quote(c.uri), c.hash("AUTHENTICATE"))
	if c.authzid != "" {
		response = append(response, ",authzid="+quote(c.authzid)...)
	}
	return response, false, nil
}

// DigestServer returns the server's side of a DIGEST-MD5 exchange. With host "", it accepts any host in the client's digest URI.
// password is called at most once, with an untrusted name, and returns that user's password and principal.
func DigestServer(service, host string, password func(user string) (password, principal string, err error)) Server {
	return BoundDigestServer(service, host, password, nil)
}

type digestServer struct {
	service, host, realm, nonce string
	password                    func(user string) (password, principal string, err error)

	binding []byte // see BoundDigestServer

	stage    stage
	identity Identity
}

func (s *digestServer) Identity() Identity { return s.identity }

func (s *digestServer) Step(response []byte) (challenge []byte, done bool, err error) {
	switch s.stage {
	case opening: // An initial response asks to resume an earlier exchange, which a server may answer with a new challenge.
		s.stage = proving
		return fmt.Appendf(nil, `realm=%s,nonce=%s,qop="auth",charset=utf-8,algorithm=md5-sess`, quote(s.realm), quote(s.nonce)), false, nil
	case proving:
		s.stage = over
		challenge, err = s.verify(response)
		return challenge, err == nil, err
	default:
		return nil, false, errOver
	}
}

// verify checks the client's proof and returns the server's.
func (s *digestServer) verify(response []byte) ([]byte, error) {
	got, err := parseDirectives(response)
	if err != nil {
		return nil, err
	}
	d := digest{user: got["username"], realm: got["realm"], nonce: s.nonce, cnonce: got["cnonce"], authzid: got["authzid"], uri: got["digest-uri"]}
	service, host, _ := strings.Cut(d.uri, "/")
	switch {
	case d.user == "" || d.cnonce == "":
		return nil, errors.New("the DIGEST-MD5 response lacks a user name or a nonce")
	case got["nonce"] != s.nonce || got["nc"] != firstUse:
		return nil, errors.New("the DIGEST-MD5 response does not answer this challenge")
	case cmp.Or(got["qop"], "auth") != "auth":
		return nil, fmt.Errorf("the quality of protection %.32q is not supported", got["qop"])
	case !strings.EqualFold(service, s.service) || s.host != "" && !strings.EqualFold(host, s.host):
		return nil, fmt.Errorf("the DIGEST-MD5 response is meant for %.128q", d.uri)
	}
	var principal string
	if d.password, principal, err = s.password(d.user); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDenied, err)
	}
	if !equal(got["response"], d.hash("AUTHENTICATE")) {
		return nil, fmt.Errorf("%w: wrong password for %.64q", ErrDenied, principal)
	}
	if err := checkBinding(d.cnonce, s.binding); err != nil {
		return nil, err
	}
	s.identity = Identity{Principal: principal}
	if d.authzid != d.user && d.authzid != principal {
		s.identity.ActingAs = d.authzid
	}
	return []byte("rspauth=" + d.hash("")), nil
}
