// SPDX-License-Identifier: Apache-2.0

// This file tests a border's rules without workers. compat-tests/e2e/federation tests them with stock workers.

package border

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/messaging/frame"
	"github.com/gust-stream/gust/topology"
	"github.com/gust-stream/gust/tuple"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// words returns a topology with a spout in eu (task 4) and two bolts in us (tasks 3 and 5).
func words() multisite.Record {
	return multisite.Record{ID: "words", Home: "eu", Plan: multisite.Plan{
		TimeoutSecs: 30, Components: []multisite.Component{
			{ID: topology.BorderID, First: 1, Last: 1, Streams: []string{tuple.InitStream}},
			{ID: topology.AckerID, First: 2, Last: 2, Streams: []string{tuple.AckStream}},
			{ID: "bolt", First: 3, Last: 3, Streams: []string{tuple.AckStream, "default"}},
			{ID: "spout", First: 4, Last: 4, Streams: []string{tuple.InitStream, "default"}},
			{ID: "tally", First: 5, Last: 5, Streams: []string{tuple.AckStream}},
		},
		Placement: multisite.Placement{Members: []string{"eu", "us"}, Sites: map[string][]string{"bolt": {"us"}, "spout": {"eu"}, "tally": {"us"}}},
	}}
}

func inUS() *Border { return New(Config{Site: "us", Span: words()}, zap.NewNop()) }

var fromEU = channel{site: "eu", Bolt: 3}

var good = wireTuple{task: 3, source: 4, stream: 2, values: []byte("values")}

func onWire(end uint64, c wireTuple, times int) []byte {
	var body []byte
	for range times {
		body = c.appendToBatch(body)
	}
	return append(binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(nil, end), uint32(len(body))), body...)
}

// receive simulates a stream from eu that sends parts and then ends.
func receive(ctx context.Context, b *Border, incarnation uint64, parts ...[]byte) (from uint64, err error) {
	near, far := net.Pipe()
	go func() {
		_, _ = io.ReadFull(near, make([]byte, 8))
		_, _ = (*net.Buffers)(&parts).WriteTo(near)
		_ = near.Close()
	}()
	err = b.Receive(ctx, "eu", Hello{channel: fromEU, Placement: "0.0", Incarnation: incarnation}, far, func(at uint64) error { from = at; return nil })
	return from, err
}

func roots(b *Border, now time.Duration) (all []int64) {
	b.trees.deliver(now, func(r ref) stage { all = append(all, r.root()); return pending })
	return all
}

func TestRepeatsAreDroppedWithinAnIncarnation(t *testing.T) {
	b := inUS()
	for _, c := range []struct{ incarnation, from, fresh uint64 }{{1, 0, 2}, {1, 200, 0}, {2, 0, 2}} {
		from, _ := receive(t.Context(), b, c.incarnation, onWire(100, good, 1), onWire(200, good, 1), onWire(100, good, 1))
		if fresh := len(roots(b, 0)); from != c.from || fresh != int(c.fresh) {
			t.Errorf("%+v: from %d, %d tuples", c, from, fresh)
		}
	}
}

func TestATupleComesAgainUntilAnyOfItsRootsIsAcked(t *testing.T) {
	b := inUS()
	_, _ = receive(t.Context(), b, 1, onWire(100, good, 1))
	in, first := b.receivers[fromEU], roots(b, 0)[0]
	again := func(now time.Duration, want int) []int64 {
		b.trees.expire(in, now, false)
		got := roots(b, now)
		if len(got) != want || in.released != 0 {
			t.Fatalf("at %v: %d tuples, released %d", now, len(got), in.released)
		}
		return got
	}
	b.trees.handleAnswer(answer{root: first, stream: tuple.ResetStream}, 20*time.Second)
	again(40*time.Second, 0)
	b.trees.handleAnswer(answer{root: again(50*time.Second, 1)[0], stream: tuple.FailStream}, 50*time.Second)
	again(51*time.Second, 1)
	b.trees.handleAnswer(answer{root: first, stream: tuple.AckStream}, 52*time.Second)
	if in.released != 100 || len(b.trees.batches) != 0 {
		t.Errorf("released %d", in.released)
	}
}

func TestATupleThatKeepsFailingIsGivenUp(t *testing.T) {
	s := words()
	s.Plan.Failures = 3
	b := New(Config{Site: "us", Span: s}, zap.NewNop())
	_, _ = receive(t.Context(), b, 1, onWire(100, good, 1))
	in, failed := b.receivers[fromEU], 0
	for now := time.Duration(0); in.released == 0 && failed < 10; now += time.Second {
		b.trees.expire(in, now, false)
		b.trees.handleAnswer(answer{root: roots(b, now)[0], stream: tuple.FailStream}, now)
		failed++
	}
	if f := b.Flow("eu"); failed != 3 || f.Abandoned != 1 {
		t.Errorf("after %d failures: %+v", failed, f)
	}
}

func TestASlowBoltIsNotBuriedUnderRepeats(t *testing.T) {
	b := inUS()
	_, _ = receive(t.Context(), b, 1, onWire(100, good, 4000))
	in, executed := b.receivers[fromEU], 0
	var inbox []int64
	for now := time.Duration(0); in.released == 0 && executed < 8000; now += time.Second / 4 {
		b.trees.expire(in, now, false)
		inbox = append(inbox, roots(b, now)...)
		b.trees.handleAnswer(answer{root: inbox[0], stream: tuple.AckStream}, now)
		inbox, executed = inbox[1:], executed+1
	}
	if executed > 4400 {
		t.Errorf("%d executions of 4000 tuples", executed)
	}
}

func TestTuplesWaitForAWorkerThatHasTheTaskAndAnswers(t *testing.T) {
	b, w := inUS(), &worker{}
	_, _ = receive(t.Context(), b, 1, onWire(100, good, 1))
	check := func(when string, want bool) {
		b.Assign(map[int32]string{2: "w", 3: "w"})
		if got := strings.Contains(string(w.out), "values"); got != want {
			t.Errorf("%s: delivered: %t", when, got)
		}
	}
	b.workers["w"], w.status.Free = w, []int32{2, 3}
	check("before its acker has answered", false)
	w.status.Free = []int32{2}
	check("without the task", false)
	b.handleAnswers([]answer{{root: b.probe, acker: 2}})
	check("without the task, answered", false)
	w.status.Blocked = []int32{3}
	check("under back-pressure", false)
	w.status.Blocked, w.status.Free = nil, []int32{2, 3}
	check("in the end", true)
}

func TestHostileSite(t *testing.T) {
	huge := wireTuple{task: 3, source: 4, stream: 2, values: make([]byte, window)}
	for want, parts := range map[string][][]byte{
		"to task 2":              {onWire(1, wireTuple{task: 2, source: 4, stream: 2, values: nil}, 1)},
		"target of this channel": {onWire(1, wireTuple{task: 5, source: 4, stream: 2, values: nil}, 1)},
		"to task 99":             {onWire(1, wireTuple{task: 99, source: 4, stream: 2, values: nil}, 1)},
		"from task 3":            {onWire(1, wireTuple{task: 3, source: 3, stream: 2, values: nil}, 1)},
		"stream 1":               {onWire(1, wireTuple{task: 3, source: 4, stream: 1, values: nil}, 1)},
		"stream 0":               {onWire(1, wireTuple{task: 3, source: 4, stream: 0, values: nil}, 1)},
		"tuples in a batch":      {onWire(1, good, batchTuples+1)},
		"2147483648 bytes":       {{0, 0, 0, 0, 0, 0, 0, 1, 0x80, 0, 0, 0}},
		"beyond its credit":      {onWire(1, huge, 1), onWire(2, good, 1)},
	} {
		if _, err := receive(t.Context(), inUS(), 1, parts...); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v", want, err)
		}
	}
}

func FuzzTuples(f *testing.F) {
	f.Add(good.appendToBatch(nil))
	f.Add(good.appendFrame(nil, 1, 2)[frameHead:])
	f.Add([]byte{3, 2, 0xff, 0xff, 0xff, 0xff, 0x7f})
	b := inUS()
	f.Fuzz(func(t *testing.T, data []byte) {
		for task := range int16(6) {
			r := workerReader{Border: b}
			_ = r.add(t.Context(), frame.Frame{Code: task, Payload: data})
			if len(r.builders) > 0 {
				t.Errorf("a tuple for task %d leaves, and eu has no bolt", task)
			}
		}
		tuples, _ := b.tasks.index(nil, data, fromEU, "us")
		for _, h := range tuples {
			if h.task != 3 {
				t.Errorf("a tuple for task %d", h.task)
			}
		}
	})
}

func TestBufferKeepsWhatIsNotReleased(t *testing.T) {
	dir, ctx := t.TempDir(), t.Context()
	b, err := openBuffer(ctx, dir, zap.NewNop())
	testbed.Must(t, err)
	testbed.Must(t, b.add([]byte("a")), b.sync(ctx), b.release(b.journal.End()), b.add([]byte("b")), b.close(ctx))
	for _, want := range []string{"b", "ab"} {
		b, err = openBuffer(ctx, dir, zap.NewNop())
		testbed.Must(t, err)
		start, end := b.extent()
		batches, err := b.read(nil, start, end)
		var got []byte
		for _, one := range batches {
			got = append(got, one.Body...)
		}
		if string(got) != want || b.release(end+1) == nil {
			t.Errorf("got %q, want %q", got, want)
		}
		testbed.Must(t, err, b.close(ctx), os.WriteFile(filepath.Join(dir, "released"), []byte("sixteen bad bytes"), 0o600))
	}
}
