// SPDX-License-Identifier: Apache-2.0

// This file is the spout and the bolt.

package main

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/program"
	"github.com/gust-stream/gust/stateapi/client"
)

func main() {
	t := component.NewTopology("counting")
	t.Spout("numbers", func() component.Spout { return &numbers{} }).Output("number")
	t.Bolt("linked", func() component.Bolt { return &count{} }).From("numbers").Shuffle().Output("number")
	program.Main(t)
}

// numbers emits up to a thousand a second, and again what fails.
type numbers struct {
	notes *os.File
	last  int64
	at    time.Time
	again []any
}

func (n *numbers) Open(ctx *component.Context, _ *component.SpoutOutput) (err error) {
	n.notes, err = note(ctx, "spout.notes")
	return err
}

func (n *numbers) Next(out *component.SpoutOutput) error {
	if len(n.again) > 0 {
		id := n.again[0]
		n.again = n.again[1:]
		return out.Emit(id, id)
	}
	if time.Since(n.at) < time.Millisecond {
		return nil
	}
	n.last, n.at = n.last+1, time.Now()
	fmt.Fprintln(n.notes, "emit")
	return out.Emit(n.last, n.last)
}

func (n *numbers) Ack(any)     { fmt.Fprintln(n.notes, "ack") }
func (n *numbers) Activate()   { fmt.Fprintln(n.notes, "start") }
func (n *numbers) Deactivate() { fmt.Fprintln(n.notes, "stop") }

func (n *numbers) Fail(id any) {
	n.again = append(n.again, id)
	fmt.Fprintln(n.notes, "fail")
}

// count commits at each tick, and notes its worker and what its state says then. It notes failed commits in a second file.
type count struct {
	*client.Task
	notes, failed *os.File
}

func (c *count) Prepare(ctx *component.Context, out *component.Output) (err error) {
	if c.notes, err = note(ctx, "linked"); err == nil {
		c.failed, err = note(ctx, "linked.failed")
	}
	if err == nil {
		c.Task, err = client.ForTask(ctx, out)
	}
	return err
}

func (c *count) Execute(t *component.Tuple, out *component.Output) error {
	key := []byte("count")
	value, _, err := c.Get(nil, key)
	if err != nil {
		return err
	}
	n, _ := binary.Uvarint(value)
	if t.IsTick() {
		fmt.Fprintln(c.notes, os.Getpid(), n)
		if err = c.CommitAndAck(); err != nil {
			fmt.Fprintln(c.failed, os.Getpid(), n, "failed:", err)
		}
		return err
	}
	if err := c.Put(key, binary.AppendUvarint(nil, n+1)); err != nil {
		return err
	}
	c.Hold(t)
	return out.Emit(t, t.Values...)
}

// note opens a file in the folder that the conf names.
func note(ctx *component.Context, name string) (*os.File, error) {
	dir, _ := ctx.Conf["test.out"].(string)
	return os.OpenFile(filepath.Join(dir, name), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
}
