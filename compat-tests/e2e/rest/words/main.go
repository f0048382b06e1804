// SPDX-License-Identifier: Apache-2.0

// This file is the topology and its components.

package main

import (
	"errors"
	"os"
	"time"

	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/program"
)

const odd = `a b/c+%41 ü<script>`

func main() {
	t := component.NewTopology("words").Workers(2).Ackers(2).MaxSpoutPending(10)
	t.Spout("spout", func() component.Spout { return &spout{} }).Output("word")
	t.Bolt("split", func() component.Bolt { return &relay{} }).Parallelism(2).From("spout").Shuffle().Output("word").Stream(odd, "word")
	t.Bolt("count", func() component.Bolt { return &sink{} }).Parallelism(2).From("split").Fields("word").Output("word")
	t.Bolt(odd, func() component.Bolt { return &sink{} }).FromStream("split", odd).Shuffle().Output("word")
	program.Main(t)
}

type spout struct {
	next int
	last time.Time
}

func (s *spout) Next(out *component.SpoutOutput) error {
	if time.Since(s.last) < 20*time.Millisecond {
		return nil
	}
	s.next, s.last = s.next+1, time.Now()
	return out.Emit(s.next, s.next%7)
}

func (*spout) Ack(any)  {}
func (*spout) Fail(any) {}

type relay struct{ odd *component.StreamOutput }

func (b *relay) Prepare(_ *component.Context, out *component.Output) error {
	b.odd = out.Stream(odd)
	return nil
}

func (b *relay) Execute(t *component.Tuple, out *component.Output) error {
	defer out.Ack(t)
	word, _ := t.Value("word")
	return errors.Join(out.Emit(t, word), b.odd.Send(component.Options{}, word))
}

type sink struct{ trigger string }

func (b *sink) Prepare(ctx *component.Context, _ *component.Output) error {
	if ctx.Component == odd {
		b.trigger, _ = ctx.Conf["compat.trigger"].(string)
	}
	return nil
}

func (b *sink) Execute(t *component.Tuple, out *component.Output) error {
	defer out.Ack(t)
	if b.trigger != "" && os.Remove(b.trigger) == nil {
		out.Report(errors.New(odd))
	}
	return out.Emit(t, "seen")
}
