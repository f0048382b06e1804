// SPDX-License-Identifier: Apache-2.0

// This file tests how a border takes over the buffers of earlier versions.

package border

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/format/javahash"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/messaging/kryo"
	"github.com/gust-stream/gust/tuple"
)

// wiringOf describes a version of words in which some bolts read the spout, grouped by the first field.
func wiringOf(s multisite.Record, bolts ...string) multisite.Wiring {
	w := multisite.Wiring{ID: s.ID}
	from, _ := s.Plan.Component("spout")
	for _, id := range bolts {
		to, _ := s.Plan.Component(id)
		w.Edges = append(w.Edges, multisite.Edge{
			From: multisite.TaskRange{ID: from.ID, First: from.First, Last: from.Last}, To: multisite.TaskRange{ID: id, First: to.First, Last: to.Last},
			Stream: "default", StreamID: uint64(slices.Index(from.Streams, "default") + 1), Grouping: "fields", Keys: []int{0},
		})
	}
	return w
}

// widened returns a successor of words in which "bolt" has the tasks 3 to 5, and the spout another stream. Only some bolts read the spout.
func widened(id string, bolts ...string) multisite.Record {
	s := words()
	s.ID = id
	s.Plan.Components = append(s.Plan.Components[:2],
		multisite.Component{ID: "bolt", First: 3, Last: 5, Streams: []string{tuple.AckStream}},
		multisite.Component{ID: "spout", First: 6, Last: 6, Streams: []string{tuple.InitStream, "another", "default"}},
		multisite.Component{ID: "tally", First: 7, Last: 7, Streams: []string{tuple.AckStream}},
	)
	s.Succession = &multisite.Succession{Current: wiringOf(s, bolts...), Earlier: []multisite.Wiring{wiringOf(words(), "bolt", "tally")}}
	return s
}

// leaveTuples buffers tuples of words, each with one number, for both bolts. It returns the gateway's directory.
func leaveTuples(t *testing.T, count int64) (root string) {
	t.Helper()
	root = t.TempDir()
	eu := runEU(t, filepath.Join(root, "words"), words())
	for n := range count {
		values, err := kryo.AppendValues(nil, []any{n})
		testbed.Must(t, err)
		for _, task := range []uint64{3, 5} {
			testbed.Must(t, write(eu.conn, (&wireTuple{task: task, source: 4, stream: 2, values: values}).appendFrame(nil, 0, 0)))
		}
	}
	often.Until(t, "all to be taken", func() bool { return eu.Flow("us").Sent == 2*count })
	eu.end()
	return root
}

// expectTuples waits until us has the numbers below count from the spout of a widened version, in order and at the right tasks.
func expectTuples(t *testing.T, us *Border, count int64, taskOf func(n int64) uint64) {
	t.Helper()
	next := map[uint64]int64{}
	var seen int64
	often.Until(t, fmt.Sprint(count, " tuples"), func() bool {
		us.mu.Lock()
		defer us.mu.Unlock()
		us.trees.deliver(0, func(r ref) stage {
			var c wireTuple
			_, _ = c.fromBatch(r.batch.body[r.delivery().at:])
			var decoder kryo.Decoder
			decoder.Reset(c.values)
			values, _ := decoder.Values()
			n, _ := values[0].(int64)
			if want := taskOf(n); c.task != want {
				t.Errorf("the number %d went to task %d, want %d", n, c.task, want)
			}
			if c.source != 6 || c.stream != 3 {
				t.Errorf("the number %d came from task %d on stream %d, want task 6 and stream 3", n, c.source, c.stream)
			}
			if n < next[c.task] {
				t.Errorf("task %d got the number %d after %d", c.task, n, next[c.task]-1)
			}
			next[c.task] = n + 1
			seen++
			return done
		})
		return seen >= count
	})
}

func byKey(n int64) uint64 { return 3 + uint64(javahash.Index([]any{n}, 3)) }

func runSuccessor(t *testing.T, root string, s multisite.Record) (eu *near, us *Border) {
	t.Helper()
	eu = runEU(t, filepath.Join(root, s.ID), s)
	us = New(Config{Site: "us", Span: s}, zap.NewNop())
	eu.far.Store(us)
	return eu, us
}

func TestTuplesPassToTheNextVersionThatHasTheirInput(t *testing.T) {
	root := leaveTuples(t, 100)
	eu, us := runSuccessor(t, root, widened("second", "bolt"))
	expectTuples(t, us, 100, byKey)
	left := eu.Flow("eu").Earlier["words"]
	eu.end()
	eu, _ = runSuccessor(t, root, widened("second", "bolt"))
	if again := eu.Flow("eu").Earlier["words"]; left == 0 || again != left {
		t.Errorf("%d bytes were left over, and %d after a restart", left, again)
	}
	eu.end()

	eu, us = runSuccessor(t, root, widened("third", "bolt", "tally"))
	expectTuples(t, us, 100, func(int64) uint64 { return 7 })
	if _, err := os.Stat(filepath.Join(root, "words")); err == nil || eu.Flow("eu").Earlier != nil {
		t.Errorf("the first version still has buffers: %v", eu.Flow("eu").Earlier)
	}
}

func TestValuesThatAGatewayCannotReadAreNotGuessed(t *testing.T) {
	for name, c := range map[string]struct {
		task uint64
		kryo string
		fits bool
	}{
		"same tasks": {5, "", true}, "other tasks": {3, "", false}, "other registrations": {5, "changed", false},
	} {
		s := widened("second", "bolt", "tally")
		s.Succession.Current.Kryo = c.kryo
		ownClass := []byte{2, 99, 1, 2, 3}
		if _, fits := New(Config{Site: "eu", Span: s}, zap.NewNop()).earlier[0].translate(wireTuple{task: c.task, source: 4, stream: 2, values: ownClass}); fits != c.fits {
			t.Errorf("%s: the tuple fits: %t", name, fits)
		}
	}
}

func TestAStandbyHandsOverTheTuplesOfAnEarlierVersion(t *testing.T) {
	standby := filepath.Join(leaveTuples(t, 20), "words")
	active, us := runSuccessor(t, t.TempDir(), widened("second", "bolt"))
	if active.AdoptFrom(t.Context(), "other", nil) == nil {
		t.Error("the tuples of another topology were adopted")
	}
	testbed.Must(t, HandOver(t.Context(), standby, zap.NewNop(), func(batches [][]byte) error { return active.AdoptFrom(t.Context(), "words", batches) }))
	expectTuples(t, us, 20, byKey)
	if active.Flow("eu").Leftovers() == 0 {
		t.Error("the tuples for the other bolt are gone")
	}
}

func FuzzEarlierBatches(f *testing.F) {
	f.Add(good.appendToBatch(nil))
	f.Add((&wireTuple{task: 5, source: 4, stream: 2, values: nil}).appendToBatch(nil))
	f.Add([]byte{3, 4, 2, 0xff, 0xff, 0xff, 0xff, 0x7f})
	f.Add(withStamp(1, good.appendToBatch(nil)))
	f.Fuzz(func(t *testing.T, batch []byte) {
		b := New(Config{Site: "eu", Span: widened("second", "bolt", "tally")}, zap.NewNop())
		fitting, _, _ := b.earlier[0].translateBatch(batch)
		_, fitting = cutStamp(fitting)
		for len(fitting) > 0 {
			var c wireTuple
			var err error
			fitting, err = c.fromBatch(fitting)
			_, refused := b.tasks.channelOf(&c, "eu")
			testbed.Must(t, err, refused)
		}
	})
}
