// SPDX-License-Identifier: Apache-2.0

// This file receives rows, and goes on where it was after any break.

package stream

import (
	"context"
	"fmt"

	"github.com/gust-stream/gust/federation/stream/query"
	"github.com/gust-stream/gust/internal/clock"
)

// Subscriber receives what a Subscription asks for, in order and at least once.
type Subscriber struct {
	// Done is set by the caller, to the Cursor of the last delivery that it has finished with all before it. Next tells the owner.
	Done Cursor

	client *Client
	name   string
	wants  Subscription
	line   *line
	schema query.Schema
	cursor Cursor
	failed bool
}

// Delivery is some rows, or none.
type Delivery struct {
	Schema query.Schema
	Rows   [][]any
	// Cursor is where to go on after them; End is the Row that it has when nothing waits.
	Cursor Cursor
	End    int64
	// Counts are those since the last delivery.
	query.Counts
}

// Subscribe makes a Subscriber; its first Next connects.
func (c *Client) Subscribe(name string, s Subscription) *Subscriber {
	return &Subscriber{client: c, name: name, wants: s}
}

// Next waits up to a second for at most so many rows; with 0 it only tells of Done. After an error it may be called again, and then pauses first.
func (s *Subscriber) Next(ctx context.Context, most int) (Delivery, error) {
	if s.failed {
		if err := clock.Wait(ctx, retryPause); err != nil {
			return Delivery{}, err
		}
	}
	d, err := s.next(ctx, most)
	if s.failed = err != nil; s.failed {
		s.Close()
	}
	return d, err
}

func (s *Subscriber) next(ctx context.Context, most int) (Delivery, error) {
	if s.line == nil {
		l, answer, err := s.client.open(ctx, s.name, request{Do: doSubscribe, Subscription: s.wants, From: s.cursor})
		if err != nil {
			return Delivery{}, err
		}
		if s.line = l; len(answer.Schema) == 0 || len(answer.Schema) > query.MostColumns {
			return Delivery{}, fmt.Errorf("%s announced rows of %d fields", s.name, len(answer.Schema))
		}
		if s.schema, s.cursor = answer.Schema, answer.Cursor; len(s.wants.Fields) == 0 {
			s.wants.Fields = s.schema.Names() // rows keep their shape when the grant changes
		}
	}
	answer, err := s.line.call(ctx, pull{Done: s.Done, Most: most})
	if err != nil {
		return Delivery{}, err
	}
	if len(answer.Rows) > min(most, batchRows) {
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
	s.line.close()
	s.line = nil
}
