// SPDX-License-Identifier: Apache-2.0

// Package kerberos authenticates clients and servers with Kerberos 5, over SASL (GSSAPI, RFC 4752) and HTTP (SPNEGO, RFC 4559).
//
// A [Login] is a client's identity. It obtains tickets when they are needed, and runs nothing in the background. An [Acceptor] is a
// server's identity. It checks tickets with a keytab, and never contacts a KDC. Both notice when their files change. [Rules] turn
// principals into user names.
//
// The ciphers, the keytab format and the ASN.1 codec come from a maintained fork of gokrb5. Its packages messages, credentials, client
// and service are left out on purpose: they link encoding/gob, whose initialization every daemon would pay for, their waits for a KDC
// cannot be cancelled, and they take a client's realm from the authenticator, which the client writes. Only the four AES encryption types
// are supported.
package kerberos
