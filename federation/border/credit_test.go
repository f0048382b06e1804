// SPDX-License-Identifier: Apache-2.0

// This file tests a channel whose bolt holds more tuples than the credit allows.

package border

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/messaging/kryo"
)

// heldTuples is the number of tuples of 1 KB that fill the credit twice.
const heldTuples = 2 * window / 1000

// hold returns the numbers of the next tuples, and leaves them pending.
func hold(t *testing.T, b *Border, count int) (numbers []int) {
	t.Helper()
	often.Until(t, "the tuples", func() bool {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.trees.deliver(0, func(r ref) stage {
			var c wireTuple
			_, _ = c.fromBatch(r.batch.body[r.delivery().at:])
			numbers = append(numbers, int(binary.BigEndian.Uint32(c.values[1000:])))
			return pending
		})
		for _, in := range b.receivers {
			in.evict()
			if inMemory := in.bytes + in.refetched; inMemory > window+maxRefetched+4*batchBytes {
				t.Errorf("%d bytes of batches are in memory", inMemory)
			}
		}
		return len(numbers) >= count
	})
	return numbers
}

// holding returns two borders, of which the second has delivered heldTuples that are all pending.
func holding(t *testing.T, s multisite.Record) (eu *near, us *Border) {
	t.Helper()
	s.Plan.Pending = 2 * heldTuples
	eu = runEU(t, t.TempDir(), s)
	us = New(Config{Site: "us", Span: s}, zap.NewNop())
	eu.far.Store(us)
	eu.emit(t, 3, 0, heldTuples)
	hold(t, us, heldTuples)
	return eu, us
}

// cut ends the stream from eu, and keeps it from opening another.
func cut(t *testing.T, eu *near, us *Border) {
	t.Helper()
	eu.far.Store(nil)
	often.Until(t, "the end of the stream", func() bool {
		us.mu.Lock()
		defer us.mu.Unlock()
		in := us.receivers[fromEU]
		_ = in.stream.Close()
		return !in.connected
	})
}

func TestEvictedTuplesAreDeliveredAgainInOrder(t *testing.T) {
	t.Parallel()
	eu, us := holding(t, words())
	if waiting := eu.Flow("us").Waiting; waiting < 2*window {
		t.Errorf("the sender keeps %d bytes, although no tuple is acked", waiting)
	}
	us.reprobe() // as when the worker dies
	numbers := hold(t, us, heldTuples)
	if !slices.IsSorted(numbers) {
		t.Error("the tuples are out of order")
	}
	if distinct := len(slices.Compact(numbers)); distinct != heldTuples {
		t.Errorf("%d different tuples came again, want %d", distinct, heldTuples)
	}
}

func TestEvictedTuplesOfAnUnreachableSiteBlockNoLane(t *testing.T) {
	t.Parallel()
	eu, us := holding(t, words())
	cut(t, eu, us)
	us.reprobe()
	inMemory := hold(t, us, 1)
	eu.far.Store(us)
	numbers := slices.Concat(inMemory, hold(t, us, heldTuples-len(inMemory)))
	slices.Sort(numbers)
	if distinct := len(slices.Compact(numbers)); distinct != heldTuples {
		t.Errorf("%d different tuples came again, want %d", distinct, heldTuples)
	}
}

func TestEvictedTuplesThatTheSenderHasShedAreGivenUp(t *testing.T) {
	t.Parallel()
	eu, us := holding(t, words())
	buffer := eu.allQueues()[0].buffer
	_, end := buffer.extent()
	testbed.Must(t, buffer.release(end))
	us.reprobe()
	kept := int64(0)
	often.Until(t, "all tuples to be delivered or given up", func() bool {
		us.mu.Lock()
		us.trees.deliver(time.Second, func(ref) stage {
			kept++
			return done
		})
		us.mu.Unlock()
		return kept+us.Flow("eu").Abandoned == heldTuples
	})
	if kept > window/1000 {
		t.Errorf("%d tuples were still in memory", kept)
	}
}

// TestTwoLanesDoNotTakeEachOthersBatch has two evicted batches, each of which fills the memory for refetched batches.
func TestTwoLanesDoNotTakeEachOthersBatch(t *testing.T) {
	t.Parallel()
	b := inUS()
	in := &receiver{channel: fromEU, refetches: true, connected: true}
	for i, task := range []uint16{3, 5} {
		evictedBatch := &batch{from: in, start: uint64(i), size: maxRefetched, tuples: []deliveryRecord{{task: task}}, residence: evicted}
		in.batches = append(in.batches, evictedBatch)
		b.trees.add(evictedBatch)
	}
	b.unconfirmed = nil
	b.routes[3].worker = &worker{}
	b.routes[5].worker = &worker{}
	b.routes[2].worker = &worker{}
	for range 4 {
		b.deliver()
		in.appendMessages(nil)
		for _, old := range in.batches {
			if old.residence == requested {
				testbed.Must(t, b.refill(old, &batch{size: old.size, body: good.appendToBatch(nil), tuples: old.tuples}))
			}
		}
		in.evict()
	}
	for _, task := range []int{3, 5} {
		if got := b.trees.lanes[task].pending; got != 1 {
			t.Errorf("task %d has %d pending tuples, want 1", task, got)
		}
	}
}

func TestAStoppingBorderWritesWhatItHasGivenToAWorker(t *testing.T) {
	t.Parallel()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	testbed.Must(t, err)
	defer func() { testbed.Must(t, listener.Close()) }()
	b := inUS()
	ctx, stop := context.WithCancel(t.Context())
	var using sync.WaitGroup
	defer using.Wait()
	defer stop()
	address := listener.Addr().String()
	using.Go(func() { b.useWorker(ctx, address) })
	conn, err := listener.Accept()
	testbed.Must(t, err)
	defer func() { testbed.Must(t, conn.Close()) }()
	testbed.Must(t, writeStatus(conn, "w", kryo.Status{Free: []int32{3}}))
	const unwritten = 8 << 20 // more than the sockets hold
	often.Until(t, "the worker", func() bool {
		b.mu.Lock()
		defer b.mu.Unlock()
		w := b.workers[address]
		if w != nil {
			w.out = make([]byte, unwritten)
			b.flush()
		}
		return w != nil
	})
	stop()
	if got, _ := io.Copy(io.Discard, conn); got < unwritten {
		t.Errorf("the worker has got %d bytes, want %d", got, unwritten)
	}
}
