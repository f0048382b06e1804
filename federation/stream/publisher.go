// SPDX-License-Identifier: Apache-2.0

// This file publishes rows, a batch at a time.

package stream

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/gust-stream/gust/federation/stream/query"
	"github.com/gust-stream/gust/internal/sys/clock"
)

// publishTime is how long a Publisher retries. It is long enough for a restart of the gateway, and shorter than Storm's
// heartbeat timeout for a child process.
const publishTime = 20 * time.Second

// Publisher adds rows to a stream of its site.
type Publisher struct {
	// Schema is the stream's schema.
	Schema query.Schema

	client *Client
	name   string
	conn   *lineConn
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

// Add appends a row to the batch, or returns an error if it does not match the schema. If full is true, the caller must
// call Flush next.
func (p *Publisher) Add(values ...any) (full bool, err error) {
	row, err := json.Marshal(values)
	if err == nil {
		err = checkRow(p.Schema, row)
	}
	if err != nil {
		return false, err
	}
	p.rows = append(p.rows, row)
	p.size += len(row)
	return len(p.rows) >= batchRows || p.size >= batchBytes, nil
}

// Flush returns nil once the batch is on the gateway's disk. If a confirmation was lost, the batch may be stored twice. The
// batch is empty afterwards, even after an error.
func (p *Publisher) Flush(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, publishTime)
	defer cancel()
	defer func() { p.rows, p.size = nil, 0 }()
	for {
		// An existing connection may have been closed for being idle, so its failure is retried without a pause.
		old := p.conn != nil
		err := p.send(ctx)
		if err == nil {
			return nil
		}
		p.Close()
		if Refused(err) || !old && clock.Wait(ctx, retryPause) != nil {
			return err
		}
	}
}

func (p *Publisher) send(ctx context.Context) (err error) {
	if p.conn == nil {
		var answer reply
		if p.conn, answer, err = p.client.open(ctx, p.name, request{Do: doPublish}); err != nil {
			return err
		}
		before := p.Schema
		// Values are positional. Under another schema, a value could land in a field that is granted to a site that must
		// not see it.
		p.Schema = answer.Schema
		if len(p.rows) > 0 && !slices.Equal(before, p.Schema) {
			return refusef("%s was recreated with different fields", p.name)
		}
	}
	if len(p.rows) > 0 {
		_, err = p.conn.call(ctx, p.rows)
	}
	return err
}

// Close ends the connection. It does not flush.
func (p *Publisher) Close() {
	p.conn.close()
	p.conn = nil
}
