// SPDX-License-Identifier: Apache-2.0

// This file publishes rows, a batch at a time.

package stream

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/gust-stream/gust/federation/stream/query"
	"github.com/gust-stream/gust/internal/clock"
)

// publishTime is how long a Publisher tries: enough for a restart of the gateway, and less than Storm waits for a sign of life of a child.
const publishTime = 20 * time.Second

// Publisher adds rows to a stream of its site.
type Publisher struct {
	// Schema is the stream's.
	Schema query.Schema

	client *Client
	name   string
	line   *line
	rows   []json.RawMessage
	size   int
}

// Publish opens a stream for publishing.
func (c *Client) Publish(ctx context.Context, name string) (*Publisher, error) {
	p := &Publisher{client: c, name: name}
	if err := p.Flush(ctx); err != nil {
		return nil, err
	}
	return p, nil
}

// Add puts a row into the batch, unless it does not fit the schema. When the batch is full, Flush has to follow.
func (p *Publisher) Add(values ...any) (full bool, err error) {
	row, err := json.Marshal(values)
	if err == nil {
		err = checkRow(p.Schema, row)
	}
	if err != nil {
		return false, err
	}
	p.rows, p.size = append(p.rows, row), p.size+len(row)
	return len(p.rows) >= batchRows || p.size >= batchBytes, nil
}

// Flush returns nil when the batch is on the gateway's disk, where it is twice if an answer got lost. The batch is empty afterwards in any case.
func (p *Publisher) Flush(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, publishTime)
	defer cancel()
	defer func() { p.rows, p.size = nil, 0 }()
	for {
		old := p.line != nil // it may have been closed for being idle, which is worth no pause
		err := p.send(ctx)
		if err == nil {
			return nil
		}
		if p.Close(); Refused(err) || !old && clock.Wait(ctx, retryPause) != nil {
			return err
		}
	}
}

func (p *Publisher) send(ctx context.Context) (err error) {
	if p.line == nil {
		var answer reply
		if p.line, answer, err = p.client.open(ctx, p.name, request{Do: doPublish}); err != nil {
			return err
		}
		before := p.Schema
		// Values go by their place, and one in another's place could go to a site that must not see it.
		if p.Schema = answer.Schema; len(p.rows) > 0 && !slices.Equal(before, p.Schema) {
			return refusef("%s was made anew with other fields", p.name)
		}
	}
	if len(p.rows) > 0 {
		_, err = p.line.call(ctx, p.rows)
	}
	return err
}

// Close ends the connection. It does not flush.
func (p *Publisher) Close() {
	p.line.close()
	p.line = nil
}
