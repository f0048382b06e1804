// SPDX-License-Identifier: Apache-2.0

// This file implements PLAIN (RFC 4616) as Storm uses it: the client states a name, and nobody checks the password.

package sasl

import (
	"errors"
	"strings"
	"unicode/utf8"
)

// maxPlainMessage is the size of three fields of 255 bytes and their separators.
const maxPlainMessage = 767

// PlainClient returns the client's side of a PLAIN exchange. It sends Storm's fixed password. authzid may be "".
func PlainClient(user, authzid string) Client { return plainClient{user, authzid} }

type plainClient struct{ user, authzid string }

func (plainClient) Mechanism() string { return Plain }

func (c plainClient) Step([]byte) (response []byte, done bool, err error) {
	return []byte(c.authzid + "\x00" + c.user + "\x00password"), true, nil
}

// PlainServer returns the server's side of a PLAIN exchange. It accepts any name, so the identity proves nothing.
func PlainServer() Server { return &plainServer{} }

type plainServer struct {
	over     bool
	identity Identity
}

func (s *plainServer) Identity() Identity { return s.identity }

func (s *plainServer) Step(response []byte) (challenge []byte, done bool, err error) {
	if s.over {
		return nil, false, errOver
	}
	s.over = true
	fields := strings.SplitN(string(response), "\x00", 3)
	if len(response) > maxPlainMessage || !utf8.Valid(response) || len(fields) != 3 || fields[1] == "" {
		return nil, false, errors.New("malformed PLAIN response")
	}
	s.identity = Identity{Principal: fields[1]}
	if fields[0] != fields[1] {
		s.identity.ActingAs = fields[0]
	}
	return nil, true, nil
}
