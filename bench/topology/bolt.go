// SPDX-License-Identifier: Apache-2.0

// This file acks and counts.

package main

import (
	"time"

	"github.com/gust-stream/gust/multilang/component"
)

// tallyBolt is TallyBolt.
type tallyBolt struct {
	tally *tally
	wait  time.Duration // for each tuple, as for I/O
}

func (b *tallyBolt) Prepare(ctx *component.Context, _ *component.Output) (err error) {
	millis, _ := ctx.Conf["bench.wait.ms"].(int64)
	b.wait = time.Duration(millis) * time.Millisecond
	b.tally, err = newTally(ctx, false)
	return err
}

func (b *tallyBolt) Execute(t *component.Tuple, out *component.Output) error {
	if b.wait > 0 {
		<-time.After(b.wait)
	}
	out.Ack(t)
	b.tally.one()
	return nil
}
