// SPDX-License-Identifier: Apache-2.0

package keyed

// This file has a driver that plays the engine for one task, and checks both sides of their contract.

import (
	"bytes"
	"context"
	"fmt"
	"iter"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"go.uber.org/zap"
	"pgregory.net/rapid"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
	"github.com/gust-stream/gust/stateapi"
)

type failer interface {
	Helper()
	Fatalf(format string, args ...any)
}

type record struct {
	Key   string
	Time  int64
	Value int64
	// Input is the side of a join.
	Input int
}

func keyOf(r record) string  { return r.Key }
func valueOf(r record) int64 { return r.Value }

func describePanic(record, recovered any) error {
	return fmt.Errorf("panic on %v: %v", record, recovered)
}

func testStage() *Stage[string] { return NewStage[string]("test", describePanic) }

// store has committed entries, and the changes that are being committed. A nil value is a deletion.
type store struct {
	entries, pending map[string][]byte
	reads, writes    int
	announced        [][]string // the keys of each ReadAhead
}

func (s *store) Get(dst, key []byte) ([]byte, bool, error) {
	if _, changing := s.pending[string(key)]; changing {
		return nil, false, fmt.Errorf("the entry %q was read while a commit changes it", key)
	}
	value, found := s.entries[string(key)]
	s.reads++
	return append(dst, value...), found, nil
}

func (s *store) Each(visit func(key, value []byte) error) error {
	for key, value := range s.entries {
		if err := visit([]byte(key), value); err != nil {
			return err
		}
	}
	return nil
}

// catalogedStore shows an operator only what a catalog has, and the other keys in four pages.
type catalogedStore struct{ *store }

func (s catalogedStore) List(listed func([]byte) bool, visit func(key, head []byte, size int) error) (bool, error) {
	return false, s.Each(func(key, value []byte) error {
		if !listed(key) {
			return nil
		}
		return visit(key, value[:min(len(value), 20)], len(value))
	})
}

func (s catalogedStore) KeysFrom(cursor uint64, visit func([]byte)) (uint64, bool) {
	for key := range s.entries {
		if uint64(key[len(key)-1])%4 == cursor {
			visit([]byte(key))
		}
	}
	return (cursor + 1) % 4, true
}

func (s catalogedStore) ReadAhead(keys iter.Seq[[]byte]) error {
	var all []string
	for key := range keys {
		all = append(all, string(key))
	}
	s.announced = append(s.announced, all)
	return nil
}

// driver connects one sender for each input to one operator, whose results are texts.
type driver struct {
	t         failer
	inputs    []Input[record]
	create    func(graph.Context, graph.Consumer[string]) Operator
	stateType string
	store     store
	memory    int64
	now       int64
	// combine allows combiners, and wire makes batches pass through their encoding.
	combine, wire bool

	operator Operator
	senders  []graph.Sender[record]
	finished progress.Ranges
	status   graph.Status
	results  []string
	// sent counts the rows of all batches.
	sent     int
	restarts int
}

func newDriver(t failer, plan Plan[string], inputs ...Input[record]) *driver {
	d := &driver{t: t, inputs: inputs, create: plan.New, stateType: plan.StateType, memory: 1 << 30, combine: true}
	d.store.entries = map[string][]byte{"\x00engine": {1}}
	d.restart()
	return d
}

func (d *driver) Task() graph.Task { return graph.Task{Tasks: 1} }
func (d *driver) Memory() int64    { return d.memory }
func (d *driver) Now() time.Time   { return time.UnixMilli(d.now) }
func (d *driver) Wake()            {}
func (d *driver) Log() *zap.Logger { return zap.NewNop() }

// State has a catalog after every second restart.
func (d *driver) State() graph.State {
	if d.restarts > 0 && d.restarts%2 == 0 {
		return catalogedStore{&d.store}
	}
	return &d.store
}

func (d *driver) Send(edge, _ int, b graph.Batch) {
	if d.sent += b.Len(); d.wire {
		data, err := b.Append(nil)
		d.must(err)
		b.Release()
		b, err = d.inputs[edge].Decode(data)
		d.must(err)
		clear(data)
	}
	d.must(d.operator.Process(edge, b))
	b.Release()
}

func (d *driver) must(err error) {
	if err != nil {
		d.t.Helper()
		d.t.Fatalf("%v", err)
	}
}

// restart drops everything that is not committed.
func (d *driver) restart() {
	d.restarts++
	d.store.pending, d.finished, d.status, d.senders = nil, nil, graph.Status{}, nil
	d.operator = d.create(d, func(values []string, times []int64) error {
		for i, t := range times {
			if d.status.Finished.Contains(t) {
				return fmt.Errorf("the result %s has the time %d, but %v is finished", values[i], t, d.status.Finished)
			}
			d.results = append(d.results, fmt.Sprintf("%s @%d", values[i], t))
		}
		return nil
	})
	d.must(d.operator.Open(context.Background()))
	for edge, in := range d.inputs {
		d.senders = append(d.senders, in.NewSender(d, edge, 1, d.combine))
	}
}

func (d *driver) consume(records ...record) {
	for edge, sender := range d.senders {
		var values []record
		var times []int64
		for _, r := range records {
			if r.Input%len(d.senders) == edge {
				values, times = append(values, r), append(times, r.Time)
			}
		}
		d.must(sender.Consume(values, times))
	}
}

func (d *driver) flush() {
	for _, sender := range d.senders {
		d.must(sender.Flush())
	}
}

// finish sends a tag if the edge's rounding asks for one.
func (d *driver) finish(finished progress.Ranges) {
	rounded := d.inputs[0].Round(finished)
	if !finished.Includes(rounded) || !rounded.Includes(d.finished) {
		d.t.Fatalf("%v was rounded to %v after %v", finished, rounded, d.finished)
	}
	if !rounded.Equal(d.finished) {
		d.flush()
		d.finished = rounded
	}
}

func (d *driver) step() {
	status, err := d.operator.Step(d.finished)
	d.must(err)
	if !status.Finished.Includes(d.status.Finished) {
		d.t.Fatalf("the output's progress went from %v to %v", d.status.Finished, status.Finished)
	}
	d.status = status
}

// settle steps until the operator asks for no more.
func (d *driver) settle() {
	for d.step(); d.status.More; {
		d.step()
	}
}

func (d *driver) snapshot() {
	d.flush()
	var changes stateapi.Batch
	d.must(d.operator.Snapshot(1, &changes))
	d.store.pending = map[string][]byte{}
	d.store.writes += changes.Len()
	d.must(stateapi.Operations(changes.Bytes(), func(op byte, key, value []byte) error {
		if op == stateapi.OpDelete {
			value = nil
		}
		d.store.pending[string(key)] = bytes.Clone(value)
		return nil
	}))
}

func (d *driver) commit() {
	maps.Copy(d.store.entries, d.store.pending)
	maps.DeleteFunc(d.store.entries, func(_ string, value []byte) bool { return value == nil })
	d.store.pending = nil
	d.must(d.operator.Committed(1))
}

func (d *driver) checkpoint() {
	d.snapshot()
	d.commit()
}

func (d *driver) report() (r graph.Report) {
	d.operator.Describe(&r)
	return r
}

// expect compares the results so far, in any order, and forgets them.
func (d *driver) expect(want ...string) {
	d.t.Helper()
	d.compare(want)
	d.results = nil
}

func (d *driver) compare(want []string) {
	d.t.Helper()
	if got, want := slices.Sorted(slices.Values(d.results)), slices.Sorted(slices.Values(want)); !slices.Equal(got, want) {
		d.t.Fatalf("results:\n%q\nwant:\n%q", got, want)
	}
}

// event is a batch of records, and what is finished after it.
type event struct {
	records  []record
	finished progress.Ranges
}

// scenario is random input, and a source of random decisions.
type scenario struct {
	stage   *Stage[string]
	events  []event
	records []record
	random  *rand.Rand
}

func drawScenario(t *rapid.T) *scenario {
	random := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
	s := &scenario{stage: testStage(), random: random}
	pick := func(choices ...int) int { return choices[random.IntN(len(choices))] }
	s.stage.limits = limits{
		batchBytes: pick(1, 500, 16<<10), combinerBytes: int64(pick(1, 2000, 1<<20)), combinerSample: int64(pick(30, 4096)),
		pageBytes: pick(4, 30, 200, 64<<10), step: pick(1, 5, 8192), run: pick(1, 4, 256),
	}
	if hash := s.stage.hash; random.IntN(4) == 0 {
		s.stage.hash = func(key string) uint64 { return hash(key) % 5 }
	}
	keys, span := pick(1, 4, 20, 100), int64(pick(10, 40, 200))
	var finished progress.Ranges
	for range rapid.IntRange(1, 40).Draw(t, "events") {
		var records []record
		for range random.IntN(16) {
			r := record{fmt.Sprint("k", random.IntN(keys)), random.Int64N(span) - span/2, random.Int64N(1000) - 500, random.IntN(2)}
			if !finished.Contains(r.Time) {
				records = append(records, r)
			}
		}
		switch from := random.Int64N(span) - span/2; random.IntN(12) {
		case 0:
			finished = finished.Union(progress.Between(from, from+random.Int64N(span/3)))
		case 1, 2:
			finished = finished.Union(progress.Before(max(finished.Frontier(), -span/2) + random.Int64N(span/5)))
		}
		s.events, s.records = append(s.events, event{records, finished}), append(s.records, records...)
	}
	s.events = append(s.events, event{finished: progress.All()})
	return s
}

// run plays the scenario with random steps, checkpoints and crashes, and compares the results that survive with the reference. If due is
// not nil, it returns the results that must exist once the operator has settled.
func (s *scenario) run(d *driver, want []string, due func(finished progress.Ranges) []string) {
	d.t.Helper()
	d.memory, d.combine, d.wire = []int64{0, 3000, 1 << 30}[s.random.IntN(3)], s.random.IntN(3) > 0, s.random.IntN(2) == 0
	d.restart()
	type position struct{ events, results int }
	var next int
	var prepared, committed position
	for turns := 0; !d.status.Finished.IsAll(); turns++ {
		switch choice := s.random.IntN(20); {
		case turns > 1e6:
			d.t.Fatalf("the operator does not finish: %+v", d.status)
		case choice < 7 && next < len(s.events):
			d.consume(s.events[next].records...)
			next++
		case choice < 15 && next > 0:
			d.finish(s.events[next-1].finished)
			if d.step(); choice == 14 && due != nil {
				d.settle()
				d.compare(due(s.events[next-1].finished))
			}
		case choice == 15:
			d.must(d.senders[0].Idle())
		case choice == 16 && s.random.IntN(2) == 0:
			next, d.results = committed.events, d.results[:committed.results]
			d.restart()
		case d.store.pending == nil:
			d.snapshot()
			prepared = position{next, len(d.results)}
		default:
			d.commit()
			committed = prepared
		}
	}
	d.compare(want)
	if d.store.pending != nil {
		d.commit()
	}
	d.checkpoint()
	if len(d.store.entries) != 2 || d.report().Late != 0 {
		d.t.Fatalf("%d records were late, and the store still has %q", d.report().Late, slices.Sorted(maps.Keys(d.store.entries)))
	}
}
