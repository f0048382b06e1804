// SPDX-License-Identifier: Apache-2.0

// This file reads a server's answer to the connect request on behalf of the client library, which would wait more than six session
// timeouts for it, would believe any length that it announces, and would never give up a session that no server knows.

package cluster

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"time"
)

// The answer is a frame of a length, the protocol version, the session timeout in milliseconds, the session id and a password.
const (
	timeoutOffset   = 8
	sessionIDOffset = 12
	minHandshake    = 20 // without the length; it has an empty password
	maxHandshake    = 256
)

// handshake returns the answer that the library is to see.
//
// A server hangs up on a client that has seen a later transaction than it has, which is every client after ZooKeeper was rebuilt or
// restored from a backup. Once the session timeout has passed, such a refusal is therefore reported as the expiry of the session, as
// Curator does. The library then forgets the session and the transaction, and asks for a new session. The same applies to a
// login that keeps failing, since each attempt would extend a session that this client cannot use.
func (c *serverConn) handshake() ([]byte, error) {
	answer, err := c.readAnswer()
	switch {
	case isAlert(err):
		err = classify(err)
	case errors.Is(err, io.EOF) && c.session.epoch.Load() == 0:
		err = fmt.Errorf("%w (it may be starting, require TLS or another certificate, or lack this host in gust.trusted.networks)", err)
	case err == nil && binary.BigEndian.Uint64(answer[sessionIDOffset:]) != 0:
		err = c.login.run(c.Conn)
	}
	if err == nil {
		timeout := time.Duration(binary.BigEndian.Uint32(answer[timeoutOffset:])) * time.Millisecond
		c.session.grant(binary.BigEndian.Uint64(answer[sessionIDOffset:]), timeout)
		return answer, nil
	}
	c.failed(fmt.Errorf("%s granted no session: %w", c.RemoteAddr(), err))
	if errors.Is(err, os.ErrDeadlineExceeded) || !c.session.abandon() {
		return nil, err
	}
	return append(binary.BigEndian.AppendUint32(nil, minHandshake), make([]byte, minHandshake)...), nil // session id 0 means expired
}

func (c *serverConn) readAnswer() ([]byte, error) {
	if err := c.SetReadDeadline(time.Now().Add(c.limit)); err != nil {
		return nil, err
	}
	answer := make([]byte, 4, 4+maxHandshake)
	if _, err := io.ReadFull(c.Conn, answer); err != nil {
		return nil, err
	}
	length := binary.BigEndian.Uint32(answer)
	if length < minHandshake || length > maxHandshake {
		return nil, fmt.Errorf("its answer begins with %q, so it is not a ZooKeeper server", answer)
	}
	answer = answer[:4+length]
	if _, err := io.ReadFull(c.Conn, answer[4:]); err != nil {
		return nil, err
	}
	// The library panics on a session without a timeout.
	if binary.BigEndian.Uint64(answer[sessionIDOffset:]) != 0 && int32(binary.BigEndian.Uint32(answer[timeoutOffset:])) <= 0 {
		return nil, errors.New("its session timeout is not positive")
	}
	return answer, nil
}
