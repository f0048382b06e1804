// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file tests that slow operators and large outputs cause back-pressure, and no failure.

import (
	"context"
	"errors"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/engine"
)

// runOn runs a dataflow to its end on the real engine.
func runOn(t *testing.T, state *engine.Memory, df *Dataflow) error {
	t.Helper()
	g, err := df.build()
	if err != nil {
		t.Fatal(err)
	}
	e := engine.New(engine.Config{Graph: g, Name: g.Name, Self: "test", Stores: state.Stores(g)})
	if err := e.SetPlacement(engine.Alone(g, "test")); err != nil {
		t.Fatal(err)
	}
	return e.Run(t.Context())
}

// wire carries frames to one worker.
type wire chan []byte

func (w wire) Send(_ engine.Worker, frame []byte) { w <- frame }

// runApart is like runOn, but gives the first stage to one worker and the others to a second.
func runApart(t *testing.T, df *Dataflow) error {
	t.Helper()
	g, err := df.build()
	if err != nil {
		t.Fatal(err)
	}
	names, wires := [2]engine.Worker{"a", "b"}, [2]wire{make(wire, 10_000), make(wire, 10_000)}
	placement, stores := engine.Alone(g, names[1]), new(engine.Memory).Stores(g)
	placement[0] = engine.Alone(g, names[0])[0]
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var running sync.WaitGroup
	var errs [2]error
	for i, self := range names {
		e := engine.New(engine.Config{Graph: g, Name: g.Name, Self: self, Stores: stores, Network: wires[1-i]})
		if err := e.SetPlacement(placement); err != nil {
			t.Fatal(err)
		}
		e.Connected(names[1-i])
		running.Go(func() {
			if errs[i] = e.Run(ctx); errs[i] != nil {
				cancel()
			}
		})
		go func() {
			for frame := range wires[i] {
				_ = e.Receive(names[1-i], frame) // A bad frame makes the run fail.
			}
		}()
	}
	running.Wait()
	synctest.Wait()
	close(wires[0])
	close(wires[1])
	return errors.Join(errs[:]...)
}

func indexes(df *Dataflow, splits int, count int64) Stream[int64] {
	return From(df, "in", Generate(splits, count, func(split int, first int64, values, _ []int64) {
		for i := range values {
			values[i] = (first+int64(i))*int64(splits) + int64(split)
		}
	}))
}

func TestSlowOperatorsDoNotTimeCheckpointsOut(t *testing.T) {
	t.Parallel()
	// Each record takes 10 ms in the sink, or 100 ms in the map. What a channel or a full step holds then takes minutes.
	for name, count := range map[string]int64{"sink": 50_000, "map": 5000} {
		synctest.Test(t, func(t *testing.T) {
			df, written := New("job"), int64(0)
			To(Map(indexes(df, 1, count), func(n int64) int64 {
				if name == "map" {
					<-time.After(100 * time.Millisecond)
				}
				return n
			}), "out", Func(func(int64) error {
				if written++; name == "sink" && written%100 == 0 {
					<-time.After(time.Second)
				}
				return nil
			}))
			if err := runApart(t, df); err != nil || written != count {
				t.Errorf("with a slow %s, %d records were written: %v", name, written, err)
			}
		})
	}
}

type kilobyte struct {
	Key  int64
	Rest [1016]byte
}

// More tasks than there are cores wait for credit, which only the keyed stage can return.
func TestOneRecordMayHaveAnyNumberOfResults(t *testing.T) {
	t.Parallel()
	const results = 30_000
	tasks := int64(min(runtime.GOMAXPROCS(0), 4) + 1)
	var received, ahead atomic.Int64
	df := New("job")
	many := FlatMap(indexes(df, int(tasks), tasks), func(_ int64, emit func(kilobyte)) {
		for i := range int64(results) {
			emit(kilobyte{Key: i % 100})
		}
		// The channel has 2 MiB of credit, and each task may overdraw it by 4 MiB and hold 4 MiB more.
		ahead.Store(max(ahead.Load(), results-received.Load()))
	})
	Discard(Process(KeyBy(many, func(k kilobyte) int64 { return k.Key }), "count", ProcessFunction[int64, kilobyte, int, int]{
		OnRecord: func(*ProcessContext[int64, int, int], kilobyte) { received.Add(1) },
	}))
	if err := runOn(t, new(engine.Memory), df); err != nil || received.Load() != tasks*results || ahead.Load() > results/2 {
		t.Errorf("%d records were received, and a flat map was %d ahead: %v", received.Load(), ahead.Load(), err)
	}
}

func TestALongTurnWaitsForAnotherWorker(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const results = 30_000
		var written atomic.Int64
		df := New("job")
		To(FlatMap(indexes(df, 1, 1), func(_ int64, emit func(kilobyte)) {
			for range results {
				emit(kilobyte{})
			}
			if written.Load() < results/2 {
				t.Errorf("the flat map has ended when only %d records were written", written.Load())
			}
		}), "out", Func(func(kilobyte) error {
			if written.Add(1)%100 == 0 {
				<-time.After(time.Second)
			}
			return nil
		}))
		if err := runApart(t, df); err != nil || written.Load() != results {
			t.Errorf("%d records were written: %v", written.Load(), err)
		}
	})
}

func TestAnErrorEndsATaskThatWaitsForRoom(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		df, broken := New("job"), errors.New("broken")
		To(FlatMap(indexes(df, 1, -1), func(_ int64, emit func(kilobyte)) {
			for range 20_000 {
				emit(kilobyte{})
			}
		}), "out", Func(func(kilobyte) error {
			<-time.After(time.Second)
			return broken
		}))
		if err := runOn(t, new(engine.Memory), df); !errors.Is(err, broken) {
			t.Errorf("the run ended with %v", err)
		}
	})
}
