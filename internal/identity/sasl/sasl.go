// SPDX-License-Identifier: Apache-2.0

// This file defines the interfaces that mechanisms implement.

package sasl

// The names of the mechanisms.
const (
	GSSAPI    = "GSSAPI"
	DigestMD5 = "DIGEST-MD5"
	Plain     = "PLAIN"
)

// Client is the client's side of one exchange.
type Client interface {
	// Mechanism returns the name of the mechanism.
	Mechanism() string
	// Step answers a challenge. The first call passes nil and returns the initial response, which may be empty. done reports that
	// the client expects no further challenge; a response that is returned with it must still be sent, unless it is nil.
	Step(challenge []byte) (response []byte, done bool, err error)
}

// Server is the server's side of one exchange.
type Server interface {
	// Step checks a response, which is untrusted, and returns the next challenge. The first call passes the initial response. done
	// reports that the client is authenticated; a challenge that is returned with it must still be sent.
	Step(response []byte) (challenge []byte, done bool, err error)
	// Identity returns who the client is. It is the zero Identity until Step has reported done.
	Identity() Identity
}

// Identity is the result of an exchange.
type Identity struct {
	// Principal is the name that the client proved.
	Principal string
	// ActingAs is the name that the client asks to act as, or "" if it acts as itself. The exchange does not prove that it may.
	ActingAs string
	// Topology is the id of the topology whose worker token the client proved, or "".
	Topology string
	// Token is the user name of that token, which is no secret.
	Token string
}
