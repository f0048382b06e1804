// SPDX-License-Identifier: Apache-2.0

package bridge_test

// This file tests spouts and bolts in Go and in Python.

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"go.uber.org/goleak"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/bridge"
	"github.com/gust-stream/gust/dataflow/dataflowtest"
	"github.com/gust-stream/gust/federation/stream"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/multilang/component"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func decode(t *component.Tuple) (int64, error) { return component.Int(t, "n") }
func encode(n int64) []any                     { return []any{n} }

func same(t *testing.T, what string, got any, want string) {
	t.Helper()
	if fmt.Sprint(got) != want {
		t.Fatalf("%s: got %v, want %s", what, got, want)
	}
}

func fails(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Fatalf("got the error %v, want one with %q", err, want)
	}
}

// queue is a spout for a queue that outlives it. Each value is its own id.
type queue struct {
	waiting, acked []any
	unacked, most  int
}

func (q *queue) Next(out *component.SpoutOutput) error {
	if len(q.waiting) == 0 {
		return nil
	}
	value := q.waiting[0]
	q.waiting, q.unacked, q.most = q.waiting[1:], q.unacked+1, max(q.most, q.unacked+1)
	return out.Emit(value, value)
}

func (q *queue) Ack(id any)  { q.acked, q.unacked = append(q.acked, id), q.unacked-1 }
func (q *queue) Fail(id any) { q.waiting, q.unacked = append(q.waiting, id), q.unacked-1 }

func (q *queue) source(options ...bridge.Option) dataflow.Source[int64] {
	return bridge.Spout(func() component.Spout { return q }, []string{"n"}, decode, options...)
}

// brokenOnce returns a sink that fails at its first record.
func brokenOnce() dataflow.Sink[int64] {
	var failed atomic.Bool
	return dataflow.Func(func(int64) error {
		if !failed.Swap(true) {
			return errors.New("the sink is broken")
		}
		return nil
	})
}

func TestASpoutIsAckedOnlyForCommittedCheckpoints(t *testing.T) {
	t.Parallel()
	q, df := &queue{waiting: []any{1, 2, 3}}, dataflow.New("job")
	numbers := dataflow.From(df, "numbers", q.source())
	dataflow.To(numbers, "broken", brokenOnce())
	out, job := dataflowtest.Collect(numbers, "out"), dataflowtest.Start(t, df)
	fails(t, job.TryDrain(), "the sink is broken")
	same(t, "acked and unacked after the failure", []any{q.acked, q.unacked}, "[[] 0]")
	job.Drain()
	same(t, "records", slices.Sorted(slices.Values(out.Take())), "[1 2 3]")
	same(t, "acked and unacked", []int{len(q.acked), q.unacked}, "[3 0]")
}

func TestASpoutKeepsItsLimitAndRejectsBadTuples(t *testing.T) {
	t.Parallel()
	q, df := &queue{waiting: []any{1, 2, "three", 4, 5}}, dataflow.New("job")
	numbers := dataflow.From(df, "numbers", q.source(bridge.Conf(config.TopologyMaxSpoutPending, 2)))
	out, bad := dataflowtest.Collect(numbers, "out"), dataflowtest.Collect(dataflow.Rejected(numbers), "bad")
	dataflowtest.Start(t, df).Drain()
	rejected := bad.Take()
	same(t, "records", out.Take(), "[1 2 4 5]")
	same(t, "rejected", []any{len(rejected), rejected[0].Offset, string(rejected[0].Data)}, "[1 2 [three]]")
	same(t, "acked, and the most that were unacked", []any{q.acked, q.most}, "[[1 2 three 4 5] 2]")
}

// batcher is a bolt that acks only when it gets a tick. It fails the number 2 once.
type batcher struct {
	held   []*component.Tuple
	stored []int64
	failed bool
}

func (b *batcher) Execute(t *component.Tuple, out *component.Output) error {
	if !t.IsTick() {
		b.held = append(b.held, t)
		return nil
	}
	for _, held := range b.held {
		if n, _ := decode(held); n == 2 && !b.failed {
			b.failed = true
			out.Fail(held)
		} else {
			b.stored = append(b.stored, n)
			out.Ack(held)
		}
	}
	b.held = nil
	return nil
}

func feed(t *testing.T, sink dataflow.Sink[int64]) error {
	t.Helper()
	df := dataflow.New("job")
	dataflow.To(dataflow.From(df, "numbers", dataflow.Slice([]int64{1, 2, 3})), "bolt", sink)
	return dataflowtest.Start(t, df).TryDrain()
}

func TestACheckpointWaitsUntilTheBoltHasAckedEverything(t *testing.T) {
	t.Parallel()
	b := new(batcher)
	err := feed(t, bridge.Bolt(func() component.Bolt { return b }, []string{"n"}, encode, bridge.Conf(config.TopologyTickTupleFreqSecs, 1)))
	same(t, "error and stored numbers", []any{err, slices.Sorted(slices.Values(b.stored))}, "[<nil> [1 2 3]]")
}

func TestBoltsThatCannotFinish(t *testing.T) {
	t.Parallel()
	fails(t, feed(t, bridge.Bolt(func() component.Bolt { return new(batcher) }, []string{"n"}, encode)), config.TopologyTickTupleFreqSecs)
	refusing := func() component.Bolt {
		return component.Basic(func(*component.Tuple, *component.BasicOutput) error { return errors.New("the table is locked") })
	}
	fails(t, feed(t, bridge.Bolt(refusing, []string{"n"}, encode, bridge.Conf(config.TopologyMessageTimeoutSecs, 1))), "the table is locked")
	fails(t, feed(t, bridge.Bolt(refusing, []string{"n", "m"}, encode)), "encoded as 1 values")
}

// python returns the command of a program that can import Storm's library, and can append to a file with note.
func python(t *testing.T, program string) (command []string, notes func() string) {
	t.Helper()
	library := testbed.NeedMultilang(t)
	path := filepath.Join(t.TempDir(), "notes")
	const prelude = "import os, sys\nsys.path.insert(0, sys.argv[1])\nimport storm\n" +
		"def note(text):\n  with open(sys.argv[2], 'a') as f: f.write(text + ';')\n"
	return []string{"python3", "-B", "-c", prelude + program, library, path}, func() string {
		text, _ := os.ReadFile(path) // it is missing until the first note
		return string(text)
	}
}

func TestChildProcesses(t *testing.T) {
	t.Parallel()
	spout, acks := python(t, `
class Numbers(storm.Spout):
  left = [1, 2, 3]
  def nextTuple(self):
    if self.left:
      n = self.left.pop(0)
      storm.emit([n], id=str(n))
  def ack(self, id): note('ack ' + id)
Numbers().run()`)
	bolt, stored := python(t, `
class Store(storm.Bolt):
  failed = False
  def initialize(self, conf, context): note(str(context['source->stream->fields']))
  def process(self, t):
    if t.values == [2] and not self.failed:
      self.failed = True
      storm.fail(t)
    else:
      note(str(t.values[0]))
      storm.emit(t.values, anchors=[t])
      storm.ack(t)
Store().run()`)
	df := dataflow.New("job")
	dataflow.To(dataflow.From(df, "numbers", bridge.ShellSpout(spout, []string{"n"}, decode)), "store", bridge.ShellBolt(bolt, []string{"n"}, encode))
	dataflowtest.Start(t, df).Drain()
	same(t, "acks", acks(), "ack 1;ack 2;ack 3;")
	same(t, "stored", slices.Sorted(strings.SplitSeq(stored(), ";")), "[ 1 2 3 {'store-input': {'default': ['n']}}]")
}

func TestAChildThatEndsFailsTheCheckpoint(t *testing.T) {
	t.Parallel()
	bolt, _ := python(t, `
class Dies(storm.Bolt):
  def process(self, t): sys.stderr.write('out of luck\n'); sys.stderr.flush(); os._exit(7)
Dies().run()`)
	fails(t, feed(t, bridge.ShellBolt(bolt, []string{"n"}, encode)), "out of luck")
	fails(t, feed(t, bridge.ShellBolt([]string{"no-such-program"}, []string{"n"}, encode)), "no-such-program")
}

func TestMistakesNameTheOperator(t *testing.T) {
	t.Parallel()
	df := dataflow.New("job")
	df.Replicas = 2
	dataflow.Discard(dataflow.From(df, "fieldless", bridge.StreamSource("eu/trades", stream.Subscription{}, decode)))
	dataflow.Discard(dataflow.From(df, "commandless", bridge.ShellSpout(nil, []string{"n"}, decode)))
	dataflow.To(dataflow.From(df, "queue", new(queue).source()), "rows", bridge.StreamSink("rows", []string{"n"}, encode))
	_, err := df.Build()
	for _, want := range []string{
		`"fieldless": the tuples need at least one field`, `"commandless": a function is nil, or a command`,
		`"queue": it cannot run with two replicas`, `"rows": it cannot run with two replicas`,
	} {
		fails(t, err, want)
	}
}
