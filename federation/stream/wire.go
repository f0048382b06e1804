// SPDX-License-Identifier: Apache-2.0

// This file defines the protocol between clients, their gateway and the owner's gateway. Each message is one line of JSON,
// and is answered by one line.

package stream

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"
	"unicode"

	"github.com/gust-stream/gust/federation/stream/query"
)

// Kind is the kind of the streams between gateways that a Hub serves.
const Kind = "named-stream"

const (
	wireVersion = 1
	// MaxRow limits the size of a row's JSON in bytes. A batch ends after batchRows rows, or with the row that takes it
	// beyond batchBytes.
	MaxRow     = 64 << 10
	batchRows  = 1024
	batchBytes = 256 << 10
	// maxLine limits the size of a message. maxPeerLine limits a request from another site, which never contains rows.
	maxLine     = 4 << 20
	maxPeerLine = 16 << 10
	// ioTimeout limits the time to send or receive a message. pollTimeout is how long a pull waits for rows before it gets
	// an empty reply.
	ioTimeout   = time.Minute
	pollTimeout = time.Second
)

// These are the operations of a request. Other sites may only list, subscribe and unsubscribe.
const (
	doList        = "list"
	doSubscribe   = "subscribe"
	doUnsubscribe = "unsubscribe"
	doCreate      = "create"
	doRemove      = "remove"
	doGrant       = "grant"
	doRevoke      = "revoke"
	doPublish     = "publish"
	doTunnel      = "tunnel"
)

// Cursor is a position in a stream, just before the row with the number Row. ID distinguishes the stream from earlier ones
// with the same name.
type Cursor struct {
	ID  string `json:"id"`
	Row int64  `json:"row"`
}

// Subscription describes what a subscriber wants to receive.
type Subscription struct {
	query.Query
	// Name, if set, makes the owner remember the subscriber's position. A later subscriber with the same name continues
	// from there.
	Name string `json:"name,omitempty"`
	// OnlyNew starts after the newest row, rather than at the oldest retained row.
	OnlyNew bool `json:"only_new,omitempty"`
}

// request is the first message of a connection.
type request struct {
	Version      int              `json:"version"`
	Do           string           `json:"do"`
	Site         string           `json:"site,omitempty"`
	Stream       string           `json:"stream,omitempty"`
	Definition   query.Definition `json:"definition,omitzero"`
	Grant        query.Grant      `json:"grant,omitzero"`
	Subscription Subscription     `json:"subscription,omitzero"`
	From         Cursor           `json:"from,omitzero"`
	// Peer is the site to which a tunnel leads. It is not Site, with which an older gateway would forward the request.
	Peer string `json:"peer,omitempty"`
}

// pull is each message of a subscriber after its request. Those of a publisher are lists of rows instead.
type pull struct {
	Done Cursor `json:"done,omitzero"`
	Most int    `json:"most"`
}

// reply answers any message. A reply with an Error is the last on its connection.
type reply struct {
	Error   string            `json:"error,omitempty"`
	Refused bool              `json:"refused,omitempty"`
	Streams json.RawMessage   `json:"streams,omitempty"` // a list of query.Status, which only Client.List decodes
	Schema  query.Schema      `json:"schema,omitempty"`
	Rows    []json.RawMessage `json:"rows,omitempty"`
	Cursor  Cursor            `json:"cursor,omitzero"`
	End     int64             `json:"end,omitempty"`
	Counts  query.Counts      `json:"counts,omitzero"`
}

type refusedError struct{ error }

func refusef(format string, args ...any) error { return refusedError{fmt.Errorf(format, args...)} }

// Refused reports whether err is a refusal, which a retry cannot resolve until the request, the stream or its grants
// change.
func Refused(err error) bool { return errors.As(err, new(refusedError)) }

// err returns the reply's error. The text may come from another site, so it is shortened and stripped of unprintable
// characters.
func (r *reply) err() error {
	if r.Error == "" {
		return nil
	}
	err := fmt.Errorf("%.1000s", strings.Join(strings.FieldsFunc(r.Error, unprintable), " "))
	if r.Refused {
		return refusedError{err}
	}
	return err
}

func unprintable(r rune) bool { return !unicode.IsPrint(r) }

// lineConn is a connection that carries messages. Its buffer grows only as bytes arrive.
type lineConn struct {
	conn net.Conn
	in   *bufio.Scanner
}

func newLineConn(conn net.Conn, maxSize int) *lineConn {
	l := &lineConn{conn, bufio.NewScanner(conn)}
	l.in.Buffer(nil, maxSize)
	return l
}

func (l *lineConn) send(v any) error {
	return errors.Join(l.conn.SetWriteDeadline(time.Now().Add(ioTimeout)), json.NewEncoder(l.conn).Encode(v))
}

func (l *lineConn) receive(v any) error {
	_ = l.conn.SetReadDeadline(time.Now().Add(ioTimeout)) // If the connection is closed, the read reports it.
	if !l.in.Scan() {
		return fmt.Errorf("connection with %s: %w", l.conn.RemoteAddr(), cmp.Or(l.in.Err(), io.EOF))
	}
	if err := json.Unmarshal(l.in.Bytes(), v); err != nil {
		return fmt.Errorf("message from %s: %w", l.conn.RemoteAddr(), err)
	}
	return nil
}

func (l *lineConn) roundTrip(question, answer any) error {
	if err := l.send(question); err != nil {
		return err
	}
	return l.receive(answer)
}

// end sends a final error, if there is one, in case the other side is still reading.
func (l *lineConn) end(why error) {
	if why != nil {
		_ = l.send(reply{Error: why.Error(), Refused: Refused(why)})
	}
}
