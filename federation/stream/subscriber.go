// SPDX-License-Identifier: Apache-2.0

// This file receives rows, and resumes from the last cursor after any interruption.

package stream

import (
	"context"
	"fmt"

	"github.com/gust-stream/gust/federation/stream/query"
	"github.com/gust-stream/gust/internal/sys/clock"
)

// Subscriber receives what a Subscription asks for, in order and at least once.
type Subscriber struct {
	// The caller sets Done to the Cursor of the latest delivery that it has finished, along with all earlier ones. Next
	// reports it to the owner.
	Done Cursor

	client *Client
	name   string
	wants  Subscription
	conn   *lineConn
	schema query.Schema
	cursor Cursor
	failed bool
}

// Delivery is the result of one call to Next. It may have no rows.
type Delivery struct {
	Schema query.Schema
	Rows   [][]any
	// Cursor is the position from which to resume after these rows. End is the end of the stream, which Cursor.Row reaches
	// when nothing is waiting.
	Cursor Cursor
	End    int64
	// Counts covers the time since the previous delivery.
	query.Counts
}

// Subscribe returns a Subscriber, which connects at its first call to Next.
func (c *Client) Subscribe(name string, s Subscription) *Subscriber {
	return &Subscriber{client: c, name: name, wants: s}
}

// Next waits up to a second for rows, and returns no more than limit. With a limit of 0, it only reports Done. It may be
// called again after an error, and then pauses before it reconnects.
func (s *Subscriber) Next(ctx context.Context, limit int) (Delivery, error) {
	if s.failed {
		if err := clock.Wait(ctx, retryPause); err != nil {
			return Delivery{}, err
		}
	}
	d, err := s.next(ctx, limit)
	s.failed = err != nil
	if s.failed {
		s.Close()
	}
	return d, err
}

func (s *Subscriber) next(ctx context.Context, limit int) (Delivery, error) {
	if s.conn == nil {
		l, answer, err := s.client.open(ctx, s.name, request{Do: doSubscribe, Subscription: s.wants, From: s.cursor})
		if err != nil {
			return Delivery{}, err
		}
		s.conn = l
		if len(answer.Schema) == 0 || len(answer.Schema) > query.MaxColumns {
			return Delivery{}, fmt.Errorf("%s announced rows of %d fields", s.name, len(answer.Schema))
		}
		s.schema, s.cursor = answer.Schema, answer.Cursor
		if len(s.wants.Fields) == 0 {
			s.wants.Fields = s.schema.Names() // Pin the fields, so that rows keep their shape if the grant changes.
		}
	}
	answer, err := s.conn.call(ctx, pull{Done: s.Done, Most: limit})
	if err != nil {
		return Delivery{}, err
	}
	if len(answer.Rows) > min(limit, batchRows) {
		return Delivery{}, fmt.Errorf("%s sent %d rows, more than were asked for", s.name, len(answer.Rows))
	}
	d := Delivery{Schema: s.schema, Rows: make([][]any, len(answer.Rows)), Cursor: answer.Cursor, End: answer.End, Counts: answer.Counts}
	for i, row := range answer.Rows {
		if d.Rows[i], err = s.schema.Decode(row); err != nil {
			return Delivery{}, fmt.Errorf("%s: %w", s.name, err)
		}
	}
	s.cursor = d.Cursor
	return d, nil
}

// Close ends the connection.
func (s *Subscriber) Close() {
	s.conn.close()
	s.conn = nil
}
