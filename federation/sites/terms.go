// SPDX-License-Identifier: Apache-2.0

// This file tells the active gateway of a peer from one that it has replaced.
//
// A site with standby gateways numbers its elections, and the number is the term of the gateway that has won. All gateways of a
// site have the same certificate, so right after the TLS handshake each end sends its term as a big-endian u64. A gateway that
// was not elected sends 0. A connection with a later term replaces the current one at once, without waiting for its heartbeats
// to time out, and a connection with an earlier term than any seen before is closed.
//
// Releases without terms do not negotiate protocolWithTerms, and count as having the term 0. They cannot refuse a replaced
// gateway, so a gateway also checks its own term before it opens or serves a connection or a stream.

package sites

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
)

// protocolWithTerms is protocol, preceded by the exchange of terms.
const protocolWithTerms = protocol + "+terms"

var (
	errTermOver    = errors.New("the term of this gateway is over")
	errEarlierTerm = errors.New("another gateway of the site has been elected since")
)

// SetTerm makes the Mesh that of an elected gateway. It stops acting for its site as soon as lasts returns false. SetTerm must
// be called before Run.
func (m *Mesh) SetTerm(term uint64, lasts func() bool) { m.term, m.termLasts = term, lasts }

func (m *Mesh) checkTerm() error {
	if m.termLasts != nil && !m.termLasts() {
		return errTermOver
	}
	return nil
}

// handshake secures a connection and exchanges the terms. It closes raw if that fails.
func (m *Mesh) handshake(ctx context.Context, raw net.Conn, as func(net.Conn, *tls.Config) *tls.Conn, cfg *tls.Config) (*secureConn, error) {
	if err := m.checkTerm(); err != nil {
		return nil, errors.Join(err, raw.Close())
	}
	cfg.NextProtos = append([]string{protocolWithTerms}, cfg.NextProtos...)
	conn, err := secure(ctx, raw, as, cfg)
	if err != nil || conn.ConnectionState().NegotiatedProtocol != protocolWithTerms {
		return conn, err
	}
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	term := binary.BigEndian.AppendUint64(nil, m.term)
	// The connection belongs to no link yet, so this bypasses the counting methods of secureConn.
	if _, err = conn.Conn.Write(term); err == nil {
		err = conn.transport.flush()
	}
	if err == nil {
		_, err = io.ReadFull(conn.Conn, term)
	}
	if err != nil {
		_ = conn.Close() // The exchange's error is the one to report.
		return nil, fmt.Errorf("exchange the terms of the gateways: %w", err)
	}
	conn.term = binary.BigEndian.Uint64(term)
	return conn, nil
}
