// SPDX-License-Identifier: Apache-2.0

package multilang

// This file tests the binary batches, with the Python package and with malformed frames.

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"math/big"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/multilang/codec"
	"github.com/gust-stream/gust/tuple"
)

// packageBed prepares a class of testdata/package.py.
func packageBed(t *testing.T, class string, settings Settings, env map[string]string) (*bed, Config) {
	t.Helper()
	b, cfg := newBed(t, settings, python(t), script(t, "package.py"), class)
	path, err := filepath.Abs(filepath.Join("..", "python"))
	if err != nil {
		t.Fatal(err)
	}
	env["PYTHONPATH"] = path
	cfg.Env = env
	cfg.Context["task->component"] = map[string]any{"5": "split"}
	cfg.Context["stream->outputfields"] = map[string]any{"default": []any{"a"}, "empty": []any{}, "pair": []any{"a", "b"}}
	cfg.Conf[keyMessageBytes] = settings.MaxMessage
	return b, cfg
}

// typed prints a value with its Go types.
func typed(v any) string {
	if n, ok := v.(*big.Int); ok {
		return "big " + n.String()
	}
	return fmt.Sprintf("%T %#v", v, v)
}

func TestPackageValuesMeanTheSameInBatches(t *testing.T) {
	t.Parallel()
	values := []any{
		nil, true, "", "é\nend\n", "\xed\xa0\x80", "\xed\xa0\xbd\xed\xb8\x80", 7, int8(-1), int32(math.MinInt32), int64(1 << 31), int64(math.MinInt64),
		uint64(math.MaxUint64), new(big.Int).Lsh(big.NewInt(-3), 200), 1.0, float32(0.1), math.NaN(), math.Inf(-1), []byte("bytes"), tuple.Char('c'),
		tuple.Set{int64(1)},
		[]any{[]any{}, map[string]any{"k": 1.5}},
		map[any]any{int64(1): "one"},
		[]string{"a"},
		"own", "bytes", "\xff", "noise", "last",
	}
	var seen [2][]string
	for i, batches := range []string{"0", "1"} {
		b, cfg := packageBed(t, "Echo", Settings{}, map[string]string{batchesVariable: batches})
		b.asBolt(cfg)
		sent := b.deliver(values...)
		b.source = &tuple.Source{Component: "other", Stream: "default", Task: 4}
		sent = append(sent, b.deliver("from another source")...)
		b.until("all answers", func() bool { return len(b.acked)+len(b.failed) == len(sent) })
		if b.bolt.framed != (i == 1) || len(b.failed) != 2 || len(b.reports) != 2 || b.metrics["noises"] != int64(1) {
			t.Fatalf("framed %v, failed %v, reports %v, metrics %v", b.bolt.framed, b.failed, b.reports, b.metrics)
		}
		for _, e := range b.emits {
			seen[i] = append(seen[i], fmt.Sprintf("%s %d on %s", e.Stream, e.Task, typed(e.Anchors[0].Values[0])))
			for _, v := range e.Values {
				seen[i] = append(seen[i], typed(v))
			}
		}
	}
	if diff := cmp.Diff(seen[0], seen[1]); diff != "" || len(seen[0]) < len(values) {
		t.Errorf("%d lines; JSON and batches differ:\n%s", len(seen[0]), diff)
	}
}

func TestPackageSplitsLargeBatchesAndSurvivesABanner(t *testing.T) {
	t.Parallel()
	b, cfg := packageBed(t, "Echo", Settings{MaxMessage: 4096}, map[string]string{"GUST_TEST_BANNER": "1"})
	b.asBolt(cfg).deliver("many")
	b.until("the ack", func() bool { return len(b.acked) == 1 })
	if logged := fmt.Sprint(b.logged.All()); len(b.emits) != 5000 || !strings.Contains(logged, "a banner") {
		t.Errorf("%d emits, log %s", len(b.emits), logged)
	}
}

// A batch may be far larger than the limit on unsent tuples.
func TestPackageFillsABatch(t *testing.T) {
	t.Parallel()
	b, cfg := packageBed(t, "Batches", Settings{}, map[string]string{})
	b.asBolt(cfg).deliver(make([]any, 5000)...)
	b.until("the acks", func() bool { return len(b.acked) == 5000 })
	if len(b.emits) != 1 || len(b.emits[0].Anchors) != 5000 {
		t.Errorf("%d emits", len(b.emits))
	}
}

// A child that collects tuples says nothing, so a Room of 0 must mean that the writer has them and will announce room.
func TestNoRoomLeavesNothingUnflushed(t *testing.T) {
	t.Parallel()
	b, cfg := packageBed(t, "Batches", Settings{MaxPending: 10}, map[string]string{batchesVariable: "0"})
	b.asBolt(cfg)
	b.until("the handshake", b.bolt.Up)
	for i := 0; i < 50 && b.bolt.Room() > 0; i++ {
		b.bolt.Deliver(b.tuple(i))
	}
	if b.bolt.Room() == 0 && b.bolt.out.tuples > 0 {
		t.Errorf("no room, with %d tuples that the writer does not have", b.bolt.out.tuples)
	}
}

func TestPackageSpout(t *testing.T) {
	t.Parallel()
	b, cfg := packageBed(t, "Numbers", Settings{}, map[string]string{})
	b.asSpout(cfg)
	most := 0
	for most < 3 { // a child that is paused for a millisecond answers early
		b.until("the spout", b.spout.Ready)
		b.spout.NextUpTo(3)
		b.until("its answer", b.spout.Ready)
		most = max(most, b.spout.Emitted())
	}
	b.spout.Ack(b.emits[0].ID)
	b.spout.Fail(b.emits[1].ID)
	b.spout.Ack(b.emits[2].ID)
	b.until("the spout", b.spout.Ready)
	b.spout.Next()
	b.until("the replay", b.spout.Ready)
	if last := b.emits[len(b.emits)-1]; most != 3 || last.Values[0] != int32(2) || b.metrics["acked"] != int64(3) {
		t.Errorf("%d tuples at once, last emit %v, metrics %v", most, last, b.metrics)
	}
}

const acceptBatches = `{"pid":1,"batches":1}` + "\nend\n"

func frameOf(body string) string {
	return string(binary.BigEndian.AppendUint32([]byte{0xC6}, uint32(len(body)))) + body
}

// Parts of frames: an ack of the first tuple, and an emit on it up to its values.
const (
	firstAck  = "i\x00\x00\x00\x01"
	emitStart = "(\x03\x00\x00\x00u\x07\x00\x00\x00default(\x01\x00\x00\x00" + firstAck
)

// readFrames gives a bolt with one tuple some output, and returns the fault that ends the child.
func readFrames(t *testing.T, output io.Reader) (*runner, error) {
	t.Helper()
	events, r := make(chan *Batch, 16), &runner{}
	bolt := NewBolt(Config{Settings: Settings{MaxMessage: 1 << 16}}, streams(), r, events, zap.NewNop())
	bolt.Deliver(&tuple.Tuple{Source: source(), Values: []any{"x"}})
	exited := make(chan struct{})
	close(exited)
	bolt.child.read(context.Background(), io.MultiReader(strings.NewReader(acceptBatches), output), exited)
	for len(events) > 0 {
		if err := (<-events).Apply(); err != nil {
			t.Fatal(err)
		}
	}
	select {
	case err := <-bolt.child.faults:
		return r, err
	default:
		return r, nil
	}
}

func TestFramesArriveByteByByte(t *testing.T) {
	t.Parallel()
	r, err := readFrames(t, iotest.OneByteReader(strings.NewReader(frameOf("[\x02\x00\x00\x00"+emitStart+"(\x01\x00\x00\x00T"+firstAck))))
	if err != nil || len(r.acked) != 1 || len(r.emits) != 1 || r.emits[0].Values[0] != true {
		t.Errorf("emits %v, acked %v: %v", r.emits, r.acked, err)
	}
}

func TestMalformedFramesEndTheChild(t *testing.T) {
	t.Parallel()
	const one = "[\x01\x00\x00\x00"
	for want, output := range map[string]string{
		"no valid header":            "hello",
		"in the middle of a message": frameOf(one + firstAck)[:8],
		"more than 65536 bytes":      "\xc6\x7f\xff\xff\xff" + strings.Repeat("x", 1<<18),
		"a length of 2147483647":     frameOf("[\xff\xff\xff\x7f" + firstAck),
		"4096 items":                 frameOf("[\x00\x10\x00\x00" + strings.Repeat(firstAck, 4096)),
		"2 values for the fields":    frameOf(one + emitStart + "(\x02\x00\x00\x00NN"),
		"a value of the type '['":    frameOf(one + emitStart + "(\x01\x00\x00\x00[\x00\x00\x00\x00"),
		"does not declare":           frameOf(one + "(\x03\x00\x00\x00u\x01\x00\x00\x00?N(\x01\x00\x00\x00N"),
		"not outstanding":            frameOf(one + "i\xff\xff\xff\xff"),
		"not json":                   frameOf(one + "s\x01\x00\x00\x00{"),
	} {
		r, err := readFrames(t, strings.NewReader(output))
		if !errors.Is(err, ErrProtocol) && !errors.Is(err, ErrExited) || !strings.Contains(err.Error(), want) || len(r.acked)+len(r.emits) > 0 {
			t.Errorf("want %q, got %v with emits %v", want, err, r.emits)
		}
	}
}

func FuzzChildFrames(f *testing.F) {
	for _, body := range []string{
		"[\x02\x00\x00\x00" + emitStart + "(\x01\x00\x00\x00u\x01\x00\x00\x00a" + firstAck,
		"[\x02\x00\x00\x00(\x03\x00\x00\x00u\x05\x00\x00\x00emptyl\x01\x00\x00\x00\x01\x00(\x00\x00\x00\x00s\x12\x00\x00\x00" + `{"command":"sync"}`,
	} {
		f.Add([]byte(acceptBatches+frameOf(body)), false)
	}
	fuzzChild(f, codec.JSON)
}
