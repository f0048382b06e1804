// SPDX-License-Identifier: Apache-2.0

// This file gives handlers the address, the TLS state and the identity of their caller.

package rpc

import (
	"context"
	"crypto/tls"
	"net"
)

// PeerInfo is what the server knows about the other end of a connection.
type PeerInfo struct {
	// Addr is the remote address; nil outside of a call.
	Addr net.Addr
	// Local is the address that the peer connected to.
	Local net.Addr
	// TLS is the state after the handshake, nil on a plain connection. A
	// verified client certificate is in its VerifiedChains.
	TLS *tls.ConnectionState
	// Principal is the name that the peer proved with SASL, or else the subject of its verified certificate. It is "" for an
	// anonymous peer.
	Principal string
	// ActingAs is the name that the peer asks to act as, or "". The server has not checked that it may.
	ActingAs string
	// Mechanism is the SASL mechanism, MechanismCertificate or MechanismToken, or "" for an anonymous peer.
	Mechanism string
	// Topology is the id of the topology whose worker token the peer proved, or "".
	Topology string
}

// String is the remote address, or "unknown" outside of a call.
func (p PeerInfo) String() string {
	if p.Addr == nil {
		return "unknown"
	}
	return p.Addr.String()
}

// Host is the remote address without its port, "" outside of a call.
func (p PeerInfo) Host() string {
	if p.Addr == nil {
		return ""
	}
	host, _, err := net.SplitHostPort(p.Addr.String())
	if err != nil {
		return p.Addr.String()
	}
	return host
}

type peerKey struct{}

// Peer returns who made the call that ctx belongs to. Outside of a call it is
// the zero PeerInfo.
func Peer(ctx context.Context) PeerInfo {
	p, _ := ctx.Value(peerKey{}).(*PeerInfo)
	if p == nil {
		return PeerInfo{}
	}
	return *p
}
