// SPDX-License-Identifier: Apache-2.0

// This file opens and serves streams. Each stream begins with a request, the question, and its answer. What follows depends
// on the stream's kind.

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
	"github.com/gust-stream/gust/internal/format/errcode"
)

// These limit the size in bytes of a stream's first messages. Questions are kept small, because the peer decides how many
// arrive at once.
const (
	maxQuestion = 4 << 10
	maxAnswer   = 4 << 20
)

// ErrUnreachable means that a site is unreachable: there is currently no connection to it.
var ErrUnreachable = errors.New("the site is unreachable")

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

// Handler serves a stream that a peer opened. The stream is closed when the handler returns. An error that it returns
// before calling Call.Answer is sent to the peer.
type Handler func(ctx context.Context, c *Call) error

// Call is a stream that a peer opened.
type Call struct {
	mux.Stream
	From Peer

	question json.RawMessage
	answered bool
	leg      bool // the stream arrived over a connection that may carry relayed ones
}

// Question decodes the peer's request into v.
func (c *Call) Question(v any) error { return json.Unmarshal(c.question, v) }

// Answer accepts the stream and sends v to the peer. From then on the stream has no deadline.
func (c *Call) Answer(v any) error {
	c.answered = true
	return errors.Join(writeMessage(c, message{}, v), c.SetDeadline(time.Time{}))
}

// message is a question or an answer. It is encoded as a big-endian u32 length followed by JSON.
type message struct {
	Kind    string          `json:"kind,omitempty"`
	Refused string          `json:"refused,omitempty"`
	Code    errcode.Code    `json:"code,omitempty"` // of a refusal
	Body    json.RawMessage `json:"body"`
}

// Open opens a stream of the given kind to a site, sends question, and decodes the reply into answer. The stream ends with
// ctx or End. The error matches ErrUnreachable if there is no connection, and contains the peer's reason if it refused.
func (m *Mesh) Open(ctx context.Context, site, kind string, question, answer any) (*Stream, error) {
	l := m.link(site)
	if l == nil {
		return nil, fmt.Errorf("site %s is not a peer of site %s", site, m.name)
	}
	if err := errors.Join(m.checkTerm(), m.checkOpen(l.peer(), kind)); err != nil {
		return nil, err
	}
	session := l.current()
	if session == nil {
		return nil, ErrUnreachable
	}
	return open(ctx, session, kind, question, answer)
}

func open(ctx context.Context, session *session, kind string, question, answer any) (*Stream, error) {
	conn, err := session.Open()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	s := &Stream{Stream: conn, stop: context.AfterFunc(ctx, func() { _ = conn.Close() })}
	if err := ask(s, kind, question, answer); err != nil {
		s.End()
		return nil, err
	}
	return s, nil
}

func ask(conn net.Conn, kind string, question, answer any) error {
	if err := errors.Join(conn.SetDeadline(time.Now().Add(Patience)), writeMessage(conn, message{Kind: kind}, question)); err != nil {
		return err
	}
	reply, err := readMessage(conn, maxAnswer)
	if err != nil {
		return err
	}
	if reply.Refused != "" {
		return errcode.Received(reply.Code, fmt.Errorf("refused: %.500q", reply.Refused))
	}
	return errors.Join(json.Unmarshal(reply.Body, answer), conn.SetDeadline(time.Time{}))
}

func (m *Mesh) serve(ctx context.Context, c *Call) {
	_ = c.SetDeadline(time.Now().Add(Patience)) // This never fails on a stream.
	question, err := readMessage(c, maxQuestion)
	if m.checkTerm() != nil {
		return // The peer sees the stream end.
	}
	c.question = question.Body
	if err == nil {
		err = m.checkServe(c.From, question.Kind)
	}
	if handle := m.handlers[question.Kind]; err == nil && handle != nil {
		err = handle(ctx, c)
	} else if err == nil {
		err = fmt.Errorf("site %s does not support streams of kind %q", m.name, question.Kind)
	}
	switch {
	case err == nil || ctx.Err() != nil || errors.Is(err, io.EOF) || errors.Is(err, io.ErrClosedPipe):
	case !c.answered:
		_ = writeMessage(c, message{Refused: err.Error(), Code: errcode.Of(err)}, nil) // If this fails, the peer sees the stream end.
	default:
		m.refusals.Do(func() {
			m.log.Warn("stream from a peer failed", zap.String("site", c.From.Name), zap.Error(err))
		})
	}
}

func writeMessage(w io.Writer, m message, body any) (err error) {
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

func readMessage(r io.Reader, limit uint32) (m message, err error) {
	var length uint32
	if err := binary.Read(r, binary.BigEndian, &length); err != nil {
		return m, err
	}
	if length > limit {
		return m, fmt.Errorf("message of %d bytes exceeds the limit of %d", length, limit)
	}
	// Allocate memory as the bytes arrive, rather than for the announced length.
	text, err := io.ReadAll(io.LimitReader(r, int64(length)))
	if err != nil {
		return m, err
	}
	err = json.Unmarshal(text, &m)
	return m, err
}
