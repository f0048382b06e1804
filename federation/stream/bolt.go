// SPDX-License-Identifier: Apache-2.0

// This file is the bolt that publishes.

package stream

import (
	"context"
	"fmt"
	"time"

	"github.com/gust-stream/gust/multilang/component"
)

type bolt struct {
	name      string
	client    *Client
	publisher *Publisher // nil until the gateway has answered
	held      []*component.Tuple
	since     time.Time // of the first that is held
	// Until resting, tuples fail at once: if each of a long queue waited for the gateway, all would be stale when it is back.
	resting time.Time
}

// NewBolt makes a bolt that publishes each tuple on a stream of its site, and acks it when it is on the gateway's disk. It takes the stream's
// fields from the tuple by name; a tuple that does not fit fails.
func NewBolt(name string) component.Bolt { return &bolt{name: name} }

func (b *bolt) Prepare(ctx *component.Context, _ *component.Output) error {
	b.client = NewClient(ctx.Conf)
	return nil
}

func (b *bolt) Execute(t *component.Tuple, out *component.Output) (err error) {
	switch {
	case t.IsTick():
		return nil
	case time.Now().Before(b.resting):
		out.Fail(t)
		return nil
	case b.publisher == nil:
		if b.publisher, err = b.client.Publish(context.Background(), b.name); err != nil {
			return b.rest(err)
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
	if b.held = append(b.held, t); len(b.held) == 1 {
		b.since = time.Now()
	}
	if full || time.Since(b.since) > quiet { // the other tasks of its executor may leave no pause
		b.Flush(out)
	}
	return nil
}

func (b *bolt) rest(why error) error {
	b.resting = time.Now().Add(quiet)
	return fmt.Errorf("publish on %s: %w", b.name, why)
}

func (b *bolt) Flush(out *component.Output) {
	if len(b.held) == 0 {
		return
	}
	settle := out.Ack
	if err := b.publisher.Flush(context.Background()); err != nil {
		out.Report(b.rest(err))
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
