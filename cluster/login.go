// SPDX-License-Identifier: Apache-2.0

// This file logs in on a new connection, which the client library cannot do with SASL.
//
// A login belongs to a connection, not to a session. It takes place after the server has answered the connect request and before the
// library sees that answer. The library sends nothing until then, so no request ever reaches a server without the login, and each
// reconnect and each new session logs in again.

package cluster

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/gust-stream/gust/internal/identity/sasl"
	"github.com/gust-stream/gust/zookeeper/jute"
)

// A login may have this many SASL exchanges, and answers of this many bytes.
const maxLoginSteps, maxLoginAnswer = 8, 64 << 10

// login is what one connection logs in with. The zero value does nothing.
type login struct {
	sasl   sasl.Client
	scheme string
	auth   []byte
}

var errNoSASL = errors.New("the server does not offer SASL, or it has rejected the credentials")

// run logs in with SASL and then with the scheme, which is the order of ZooKeeper's Java client.
func (l login) run(conn io.ReadWriter) error {
	if l.sasl != nil {
		if err := l.runSASL(conn); err != nil {
			return classify(fmt.Errorf("log in with %s: %w", l.sasl.Mechanism(), err))
		}
	}
	if l.scheme != "" {
		body := jute.AppendBuffer(jute.AppendString(jute.AppendInt(nil, 0), l.scheme), l.auth)
		if _, err := exchange(conn, jute.XidAuth, jute.OpAuth, body); err != nil {
			return classify(fmt.Errorf("log in with the scheme %s: %w", l.scheme, err))
		}
	}
	return nil
}

func (l login) runSASL(conn io.ReadWriter) error {
	var challenge []byte
	for step := range int32(maxLoginSteps) {
		response, done, err := l.sasl.Step(challenge)
		if err != nil || done && len(response) == 0 {
			return err
		}
		answer, err := exchange(conn, step+1, jute.OpSASL, jute.AppendBuffer(nil, append([]byte{}, response...)))
		if err != nil || done { // GSSAPI ends with an answer that has no token
			return err
		}
		if challenge = answer.Buffer(); len(challenge) == 0 { // Apache ZooKeeper without a JAAS file reports success and sends no token
			return errNoSASL
		}
	}
	return errors.New("the exchange does not end")
}

// exchange sends one request, and returns the body of its answer.
func exchange(conn io.ReadWriter, xid int32, op jute.Op, body []byte) (*jute.Decoder, error) {
	request := append(jute.AppendInt(jute.AppendInt(nil, xid), int32(op)), body...)
	if _, err := conn.Write(jute.AppendBuffer(nil, request)); err != nil {
		return nil, err
	}
	var head [lengthSize]byte
	if _, err := io.ReadFull(conn, head[:]); err != nil {
		return nil, err
	}
	length := binary.BigEndian.Uint32(head[:])
	if length > maxLoginAnswer {
		return nil, fmt.Errorf("the server announces an answer of %d bytes", length)
	}
	frame := make([]byte, length)
	if _, err := io.ReadFull(conn, frame); err != nil {
		return nil, err
	}
	answer := jute.NewDecoder(frame)
	answered, _, code := answer.Int(), answer.Long(), jute.Code(answer.Int())
	switch {
	case answer.Err() != nil || answered != xid:
		return nil, errors.New("the server's answer is malformed")
	case code == jute.Unimplemented:
		return nil, errNoSASL
	case code != jute.OK:
		return nil, fmt.Errorf("the server has rejected the credentials (%s)", code)
	}
	return answer, nil
}
