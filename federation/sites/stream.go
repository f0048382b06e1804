// SPDX-License-Identifier: Apache-2.0

// This file opens and answers streams. Each begins with a question and its answer; what follows is the business of its kind.

package sites

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/sites/mux"
)

// Bounds of a stream's first messages, in bytes. A peer decides how many questions come at once, so they are small.
const (
	maxQuestion = 4 << 10
	maxAnswer   = 4 << 20
)

// ErrAway says that there is no connection to a site at the moment.
var ErrAway = errors.New("the site is away")

// Stream is a stream that this site opened.
type Stream struct {
	mux.Stream
	stop func() bool
}

// Close closes the stream, and never fails.
func (s *Stream) Close() error {
	s.stop()
	return s.Stream.Close()
}

// End is Close without a result.
func (s *Stream) End() { _ = s.Close() }

// Handler serves a stream that a peer opened, which is closed when it returns. An error before Call.Answer is told to the peer.
type Handler func(ctx context.Context, c *Call) error

// Call is a stream that a peer opened.
type Call struct {
	mux.Stream
	From Peer

	question json.RawMessage
	answered bool
	leg      bool // it came over a connection that may be part of relayed ones
}

// Question fills v with what the peer asks.
func (c *Call) Question(v any) error { return json.Unmarshal(c.question, v) }

// Answer takes the call. From then on the stream has no deadline.
func (c *Call) Answer(v any) error {
	c.answered = true
	return errors.Join(say(c, message{}, v), c.SetDeadline(time.Time{}))
}

// message is a question or an answer: on the wire a big-endian u32 length, and JSON.
type message struct {
	Kind    string          `json:"kind,omitempty"`
	Refused string          `json:"refused,omitempty"`
	Body    json.RawMessage `json:"body"`
}

// Open asks a site a question of a kind and fills answer. The stream ends with ctx or End. The error is ErrAway, or has the peer's reason.
func (m *Mesh) Open(ctx context.Context, site, kind string, question, answer any) (*Stream, error) {
	l := m.links[site]
	if l == nil {
		return nil, fmt.Errorf("site %s is no peer of site %s", site, m.name)
	}
	session := l.current()
	if session == nil {
		return nil, ErrAway
	}
	return open(ctx, session, kind, question, answer)
}

func open(ctx context.Context, session *session, kind string, question, answer any) (*Stream, error) {
	conn, err := session.Open()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrAway, err)
	}
	s := &Stream{Stream: conn, stop: context.AfterFunc(ctx, func() { _ = conn.Close() })}
	if err := ask(s, kind, question, answer); err != nil {
		s.End()
		return nil, err
	}
	return s, nil
}

func ask(conn net.Conn, kind string, question, answer any) error {
	if err := errors.Join(conn.SetDeadline(time.Now().Add(Patience)), say(conn, message{Kind: kind}, question)); err != nil {
		return err
	}
	reply, err := hear(conn, maxAnswer)
	if err != nil {
		return err
	}
	if reply.Refused != "" {
		return fmt.Errorf("refused: %.500q", reply.Refused)
	}
	return errors.Join(json.Unmarshal(reply.Body, answer), conn.SetDeadline(time.Time{}))
}

func (m *Mesh) serve(ctx context.Context, c *Call) {
	_ = c.SetDeadline(time.Now().Add(Patience)) // a stream takes any
	question, err := hear(c, maxQuestion)
	c.question = question.Body
	if handle := m.handlers[question.Kind]; err == nil && handle != nil {
		err = handle(ctx, c)
	} else if err == nil {
		err = fmt.Errorf("site %s knows no streams of kind %q", m.name, question.Kind)
	}
	switch {
	case err == nil || ctx.Err() != nil || errors.Is(err, io.EOF) || errors.Is(err, io.ErrClosedPipe):
	case !c.answered:
		_ = say(c, message{Refused: err.Error()}, nil) // else the peer sees the end
	default:
		m.refusals.Do(func() { m.log.Warn("stream of a site ended", zap.String("site", c.From.Name), zap.Error(err)) })
	}
}

func say(w io.Writer, m message, body any) (err error) {
	if m.Body, err = json.Marshal(body); err != nil {
		return err
	}
	text, err := json.Marshal(m)
	if err != nil {
		return err
	}
	_, err = w.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(text))), text...))
	return err
}

func hear(r io.Reader, most uint32) (m message, err error) {
	var length uint32
	if err := binary.Read(r, binary.BigEndian, &length); err != nil {
		return m, err
	}
	if length > most {
		return m, fmt.Errorf("message of %d bytes, at most %d", length, most)
	}
	text, err := io.ReadAll(io.LimitReader(r, int64(length))) // memory follows what has come
	if err != nil {
		return m, err
	}
	err = json.Unmarshal(text, &m)
	return m, err
}
