// SPDX-License-Identifier: Apache-2.0

// Command program is compiled against the source of each release. Its components do what Numbers and Keep of upgrade_parts.py do, in two workers.
package main

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/program"
	"github.com/gust-stream/gust/stateapi/client"
)

func main() {
	t := component.NewTopology("program").Workers(2)
	t.Spout("stored", func() component.Spout { return &numbers{} }).Output("n")
	t.Bolt("keep", func() component.Bolt { return &keep{} }).From("stored").Shuffle()
	program.Main(t)
}

func file(name string) string { return filepath.Join(os.Getenv("UPGRADE_OUT"), "go-"+name) }

func note(name string, numbers []int) error {
	var words []string
	for _, n := range slices.Compact(slices.Sorted(slices.Values(numbers))) {
		words = append(words, strconv.Itoa(n))
	}
	if err := os.WriteFile(file(name+".new"), []byte(strings.Join(words, " ")), 0o600); err != nil {
		return err
	}
	return os.Rename(file(name+".new"), file(name))
}

type numbers struct {
	next           int
	acked, waiting []int
}

func (s *numbers) Next(out *component.SpoutOutput) error {
	text, _ := os.ReadFile(file("stored.limit")) // It is absent at first.
	if limit, _ := strconv.Atoi(string(text)); s.next < limit {
		s.waiting = append(s.waiting, s.next)
		s.next++
	}
	if len(s.waiting) == 0 {
		time.Sleep(50 * time.Millisecond)
		return nil
	}
	n := s.waiting[0]
	s.waiting = s.waiting[1:]
	return out.Emit(n, strconv.Itoa(n))
}

func (s *numbers) Ack(id any) {
	s.acked = append(s.acked, id.(int))
	if err := note("stored", s.acked); err != nil {
		panic(err)
	}
}

func (s *numbers) Fail(id any) { s.waiting = append(s.waiting, id.(int)) }

type keep struct{ *client.Task }

func (k *keep) Prepare(ctx *component.Context, out *component.Output) (err error) {
	if k.Task, err = client.ForTask(ctx, out); err != nil {
		return err
	}
	return k.report()
}

func (k *keep) Execute(t *component.Tuple, out *component.Output) error {
	if t.IsTick() {
		out.Ack(t)
		return nil
	}
	n, err := component.String(t, "n")
	if err != nil {
		return err
	}
	if err := k.Put([]byte("key-"+n), []byte(n)); err != nil {
		return err
	}
	k.Hold(t)
	if err := k.CommitAndAck(); err != nil {
		return err
	}
	return k.report()
}

func (k *keep) report() (err error) {
	var kept []int
	for _, value := range k.All(&err) {
		n, _ := strconv.Atoi(string(value)) // Only numbers are stored.
		kept = append(kept, n)
	}
	if err != nil {
		return err
	}
	return note("kept", kept)
}
