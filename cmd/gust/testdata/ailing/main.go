// SPDX-License-Identifier: Apache-2.0

// Ailing is a topology with something wrong: its bolt "slow" cannot keep up, and "picky" fails each fourth tuple with a hostile error.
package main

import (
	"errors"
	"time"

	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/program"
)

func main() {
	t := component.NewTopology("ailing").Workers(1).MaxSpoutPending(100)
	t.Spout("numbers", func() component.Spout { return &numbers{} }).Output("n")
	t.Bolt("slow", newSlow).From("numbers").Shuffle().Output("n")
	t.Bolt("picky", newPicky).From("slow").Fields("n")
	program.Main(t)
}

type numbers struct{ next int }

func (s *numbers) Next(out *component.SpoutOutput) error {
	s.next++
	return out.Emit(s.next, s.next)
}

func (s *numbers) Ack(any)  {}
func (s *numbers) Fail(any) {}

func newSlow() component.Bolt {
	return component.Basic(func(_ *component.Tuple, out *component.BasicOutput) error {
		<-time.After(5 * time.Millisecond)
		return out.Emit(1)
	})
}

func newPicky() component.Bolt {
	seen := 0
	return component.Basic(func(*component.Tuple, *component.BasicOutput) error {
		if seen++; seen%4 == 0 {
			return errors.New("not \x1b]0;owned\a this <b>one</b>")
		}
		return nil
	})
}
