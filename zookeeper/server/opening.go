// SPDX-License-Identifier: Apache-2.0

// This file reads the opening of a connection: the TLS handshake, the connect request and a required login, all within one time limit.

package server

import (
	"encoding/binary"
	"fmt"
	"io"
	"time"
)

// readOpening hands frames to the engine until the connection is admitted, and reports whether it was.
func (c *conn) readOpening() (bool, error) {
	deadline := time.Now().Add(c.s.cfg.HandshakeTimeout)
	if err := c.shakeHands(deadline); err != nil {
		return false, err
	}
	if err := c.nc.SetReadDeadline(deadline); err != nil {
		return false, err
	}
	frame, err := c.readSmall(kindHello)
	if err != nil || frame == nil {
		return false, err
	}
	return c.awaitAdmission(frame)
}

// awaitAdmission delivers the connect request and the logins that follow it. It is a function of its own because a silent connection
// waits in readOpening, and these variables would double the stack that it holds.
func (c *conn) awaitAdmission(hello []byte) (admitted bool, err error) {
	r := request{c: c, kind: kindHello, frame: hello}
	if !c.s.cfg.Logins.required() {
		return c.deliver(r), nil
	}
	verdict := make(chan bool, 1)
	for r.admitted = verdict; c.deliver(r); {
		select {
		case admitted = <-verdict:
			if admitted {
				return true, nil
			}
		case <-c.life.Done():
			return false, nil
		case <-c.s.stopped:
			return false, nil
		}
		if r.frame, err = c.readSmall(kindFrame); err != nil {
			return false, err
		}
		r.kind, r.step = kindFrame, c.stepSASL(r.frame)
	}
	return false, nil
}

// readSmall reads a frame of the opening. It returns nil if the client has sent a four-letter word instead.
func (c *conn) readSmall(kind requestKind) ([]byte, error) {
	var head [4]byte
	if _, err := io.ReadFull(c.stream, head[:]); err != nil {
		return nil, err
	}
	limit := int64(maxLoginFrame)
	if kind == kindHello {
		if c.word(string(head[:])) {
			return nil, nil
		}
		limit = maxHello
	}
	n := int64(int32(binary.BigEndian.Uint32(head[:])))
	if n < 0 || n > limit {
		return nil, fmt.Errorf("frame of %d bytes announced, at most %d are taken", n, limit)
	}
	frame, err := io.ReadAll(io.LimitReader(c.stream, n))
	if err == nil && int64(len(frame)) < n {
		err = io.ErrUnexpectedEOF
	}
	return frame, err
}
