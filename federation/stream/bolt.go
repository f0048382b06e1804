// SPDX-License-Identifier: Apache-2.0

// This file implements the bolt that publishes to a named stream.

package stream

import (
	"context"
	"fmt"
	"time"

	"github.com/gust-stream/gust/multilang/component"
)

const (
	// maxBatchAge is the age at which the next tuple flushes a batch that is not full.
	maxBatchAge = time.Second
	// failPeriod is how long tuples fail at once after publishing has failed.
	failPeriod = time.Second
)

type bolt struct {
	name      string
	client    *Client
	publisher *Publisher // nil until the gateway has answered
	held      []*component.Tuple
	since     time.Time // arrival time of the first held tuple
	// Tuples fail at once until failUntil. If each tuple of a long queue waited for an unreachable gateway, all of them
	// would have timed out when it returns.
	failUntil time.Time
}

// NewBolt returns a bolt that publishes each tuple to a stream of its site, and acks it once it is on the gateway's disk.
// It takes the stream's fields from the tuple by name. A tuple that does not match the schema fails.
func NewBolt(name string) component.Bolt { return &bolt{name: name} }

func (b *bolt) Prepare(ctx *component.Context, _ *component.Output) error {
	b.client = NewClient(ctx.Conf)
	return nil
}

func (b *bolt) Execute(t *component.Tuple, out *component.Output) (err error) {
	switch {
	case t.IsTick():
		return nil
	case time.Now().Before(b.failUntil):
		out.Fail(t)
		return nil
	case b.publisher == nil:
		if b.publisher, err = b.client.Publish(context.Background(), b.name); err != nil {
			return b.backOff(err)
		}
	}
	values := make([]any, len(b.publisher.Schema))
	for i, f := range b.publisher.Schema {
		var ok bool
		if values[i], ok = t.Value(f.Name); !ok {
			return fmt.Errorf("publish on %s: tuples of %s have no field %s", b.name, t.Component, f.Name)
		}
	}
	full, err := b.publisher.Add(values...)
	if err != nil {
		return fmt.Errorf("publish on %s: %w", b.name, err)
	}
	b.held = append(b.held, t)
	if len(b.held) == 1 {
		b.since = time.Now()
	}
	// Also flush by age, because the executor's other tasks may keep it from ever becoming idle.
	if full || time.Since(b.since) > maxBatchAge {
		b.Flush(out)
	}
	return nil
}

func (b *bolt) backOff(why error) error {
	b.failUntil = time.Now().Add(failPeriod)
	return fmt.Errorf("publish on %s: %w", b.name, why)
}

func (b *bolt) Flush(out *component.Output) {
	if len(b.held) == 0 {
		return
	}
	settle := out.Ack
	if err := b.publisher.Flush(context.Background()); err != nil {
		out.Report(b.backOff(err))
		settle = out.Fail
	}
	for _, t := range b.held {
		settle(t)
	}
	b.held = nil
}

func (b *bolt) Close() error {
	if b.publisher != nil {
		b.publisher.Close()
	}
	return nil
}
