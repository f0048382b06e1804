// SPDX-License-Identifier: Apache-2.0

// This file is the topology and its components.

package main

import (
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/program"
)

func main() {
	t := component.NewTopology("surge").MaxSpoutPending(100).Set("topology.stats.sample.rate", 1)
	t.Spout("numbers", func() component.Spout { return &numbers{} }).Output("number")
	t.Bolt("lookup", func() component.Bolt {
		return component.Basic(func(*component.Tuple, *component.BasicOutput) error {
			<-time.After(10 * time.Millisecond)
			return nil
		})
	}).From("numbers").Shuffle()
	program.Main(t)
}

type numbers struct {
	file      string
	rate      int
	read, due time.Time
	last      int64
}

func (n *numbers) Open(ctx *component.Context, _ *component.SpoutOutput) error {
	out, _ := ctx.Conf["test.out"].(string)
	n.file = filepath.Join(out, "rate")
	return nil
}

func (n *numbers) Next(out *component.SpoutOutput) error {
	now := time.Now()
	if now.Sub(n.read) > 100*time.Millisecond {
		text, _ := os.ReadFile(n.file) // without it, nothing is emitted
		n.rate, _ = strconv.Atoi(string(text))
		n.read = now
	}
	if n.rate == 0 || now.Before(n.due) {
		return nil
	}
	if now.Sub(n.due) > time.Second {
		n.due = now
	}
	n.last, n.due = n.last+1, n.due.Add(time.Second/time.Duration(n.rate))
	return out.Emit(n.last, n.last)
}
