// SPDX-License-Identifier: Apache-2.0

// This file is a topology that stores each tuple's id in keyed state, so that a repeated tuple cannot make up for a lost one.

package large

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/stateapi/client"
)

// These variables configure the program. It is the topology if it has a number of tasks, and otherwise the dataflow.
const (
	DirVariable   = "LARGE_DIR"
	TasksVariable = "LARGE_TASKS"
	SitesVariable = "LARGE_SITES"
)

// These are the files in the topology's directory. Each spout task appends its acked ids to one whose name begins with ackedFiles. While
// there is askFile, each bolt task lists its committed ids in one whose name begins with keptFiles.
const (
	ackedFiles = "acked-"
	keptFiles  = "kept-"
	askFile    = "ask"
)

const (
	emitInterval = 250 * time.Millisecond
	// idlePause is how long the spout sleeps when it has nothing. A worker asks an idle spout every millisecond, which would take a
	// quarter of a small machine in a test with dozens of workers.
	idlePause = 50 * time.Millisecond
)

// Topology returns a topology with that many tasks of its spout and of its bolt. Each spout task sends to all bolt tasks.
func Topology(dir string, tasks int) *component.Topology {
	t := component.NewTopology("ids").MessageTimeout(10).MaxSpoutPending(100)
	t.Spout("ids", func() component.Spout { return &ids{dir: dir} }).Parallelism(tasks).Output("id")
	t.Bolt("keep", func() component.Bolt { return &keep{dir: dir} }).Parallelism(tasks).Ticks(1).From("ids").Fields("id")
	return t
}

// ids emits ids that no other start of any task has, and repeats those that fail.
type ids struct {
	dir, prefix string
	acked       *os.File
	last        int
	due         time.Time
	failed      []any
}

func (s *ids) Open(ctx *component.Context, _ *component.SpoutOutput) (err error) {
	s.prefix = fmt.Sprintf("%d-%.8s-", ctx.Task, rand.Text())
	s.acked, err = os.OpenFile(filepath.Join(s.dir, fmt.Sprint(ackedFiles, ctx.Task)), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	return err
}

func (s *ids) Next(out *component.SpoutOutput) error {
	if len(s.failed) > 0 {
		id := s.failed[0]
		s.failed = s.failed[1:]
		return out.Emit(id, id)
	}
	if wait := time.Until(s.due); wait > 0 {
		time.Sleep(min(wait, idlePause)) //nolint:forbidigo // Next has no context, and nothing waits for this pause.
		return nil
	}
	s.due = time.Now().Add(emitInterval)
	s.last++
	id := fmt.Sprint(s.prefix, s.last)
	return out.Emit(id, id)
}

func (s *ids) Ack(id any)  { fmt.Fprintln(s.acked, id) }
func (s *ids) Fail(id any) { s.failed = append(s.failed, id) }

// keep commits and acks at each tick.
type keep struct {
	*client.Task
	dir, list string
}

func (b *keep) Prepare(ctx *component.Context, out *component.Output) (err error) {
	b.list = filepath.Join(b.dir, fmt.Sprint(keptFiles, ctx.Task))
	b.Task, err = client.ForTask(ctx, out)
	return err
}

func (b *keep) Execute(t *component.Tuple, _ *component.Output) error {
	if !t.IsTick() {
		b.Hold(t)
		return b.Put(fmt.Append(nil, t.Values[0]), []byte{1})
	}
	if err := b.CommitAndAck(); err != nil || !exists(filepath.Join(b.dir, askFile)) {
		return err
	}
	var list bytes.Buffer
	var err error
	for id := range b.All(&err) {
		fmt.Fprintf(&list, "%s\n", id)
	}
	return errors.Join(err, os.WriteFile(b.list, list.Bytes(), 0o600))
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
