// SPDX-License-Identifier: Apache-2.0

// This file is what clients, their gateway and the owner's gateway say to each other: a line of JSON, and a line back.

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

// Kind is that of the streams between gateways that a Hub answers.
const Kind = "named-stream"

const (
	wireVersion = 1
	// MaxRow bounds the JSON of a row. A batch ends with batchRows, or with the row that passes batchBytes.
	MaxRow     = 64 << 10
	batchRows  = 1024
	batchBytes = 256 << 10
	// maxLine bounds a message, maxPeerLine a request of another site, which never has rows.
	maxLine     = 4 << 20
	maxPeerLine = 16 << 10
	// patience is how long a line may take to come or go. A subscriber for which there is nothing is told so after quiet.
	patience = time.Minute
	quiet    = time.Second
)

// What a request asks for. Other sites may only list, subscribe and unsubscribe.
const (
	doList        = "list"
	doSubscribe   = "subscribe"
	doUnsubscribe = "unsubscribe"
	doCreate      = "create"
	doRemove      = "remove"
	doGrant       = "grant"
	doRevoke      = "revoke"
	doPublish     = "publish"
)

// Cursor is a place in a stream: before a row. ID tells the stream from an earlier one of its name.
type Cursor struct {
	ID  string `json:"id"`
	Row int64  `json:"row"`
}

// Subscription is what a subscriber wants.
type Subscription struct {
	query.Query
	// Name has the owner remember how far the subscriber is done; one of that name goes on there.
	Name string `json:"name,omitempty"`
	// OnlyNew begins behind the newest row instead of with the oldest that is retained.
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
}

// pull is each further message of a subscriber; those of a publisher are lists of rows.
type pull struct {
	Done Cursor `json:"done,omitzero"`
	Most int    `json:"most"`
}

// reply answers any message. With an Error it is the last.
type reply struct {
	Error   string            `json:"error,omitempty"`
	Refused bool              `json:"refused,omitempty"`
	Streams json.RawMessage   `json:"streams,omitempty"` // of query.Status, decoded only by who asked for them
	Schema  query.Schema      `json:"schema,omitempty"`
	Rows    []json.RawMessage `json:"rows,omitempty"`
	Cursor  Cursor            `json:"cursor,omitzero"`
	End     int64             `json:"end,omitempty"`
	Counts  query.Counts      `json:"counts,omitzero"`
}

type refusedError struct{ error }

func refusef(format string, args ...any) error { return refusedError{fmt.Errorf(format, args...)} }

// Refused says that trying again will not help until somebody changes something.
func Refused(err error) bool { return errors.As(err, new(refusedError)) }

// err is the reply's error, fit for a terminal: it may be another site's words.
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

// line is a connection that carries messages. Its memory follows the bytes that have come.
type line struct {
	conn net.Conn
	in   *bufio.Scanner
}

func newLine(conn net.Conn, most int) *line {
	l := &line{conn, bufio.NewScanner(conn)}
	l.in.Buffer(nil, most)
	return l
}

func (l *line) say(v any) error {
	return errors.Join(l.conn.SetWriteDeadline(time.Now().Add(patience)), json.NewEncoder(l.conn).Encode(v))
}

func (l *line) hear(v any) error {
	_ = l.conn.SetReadDeadline(time.Now().Add(patience)) // if it is closed, the read says so
	if !l.in.Scan() {
		return fmt.Errorf("connection with %s: %w", l.conn.RemoteAddr(), cmp.Or(l.in.Err(), io.EOF))
	}
	if err := json.Unmarshal(l.in.Bytes(), v); err != nil {
		return fmt.Errorf("message of %s: %w", l.conn.RemoteAddr(), err)
	}
	return nil
}

func (l *line) ask(question, answer any) error {
	if err := l.say(question); err != nil {
		return err
	}
	return l.hear(answer)
}

// end tells the other side why, if it still listens.
func (l *line) end(why error) {
	if why != nil {
		_ = l.say(reply{Error: why.Error(), Refused: Refused(why)})
	}
}
