// SPDX-License-Identifier: Apache-2.0

// This file stages the new states.

package rescale

import (
	"context"
	"math/rand/v2"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

const (
	// waveTasks is the number of states that one supervisor accepts at once. For more new tasks, the old states are read several times.
	waveTasks = 64
	// shuffleBytes limits the entries that the new states of a wave shuffle at once, and taskShuffleBytes those of each.
	shuffleBytes     = 64 << 20
	taskShuffleBytes = 2 << 20
)

func waves(tasks int32) int { return (int(tasks) + waveTasks - 1) / waveTasks }

// newStates are the states of consecutive new tasks while they are being written. It is safe for concurrent use.
type newStates struct {
	first   int
	batches []chan []byte

	mu       sync.Mutex // guards prepared until batches are closed
	prepared []stateapi.Batch
}

// place chooses the supervisors of all new states, which need memory beside the old ones. A task finds its state soonest on its own.
func (r *run) place(changes []*change, placer *relay.Placer) error {
	for _, c := range changes {
		def := c.def
		for def.Task = range c.To {
			var preferred string
			if r.Target != nil {
				preferred = r.Target.Node(def)
			}
			node, err := placer.Place(preferred, c.bytes/uint64(c.To))
			if err != nil {
				return c.refuse(err)
			}
			c.nodes = append(c.nodes, node)
		}
	}
	return nil
}

// stage writes all new states of a change.
func (r *run) stage(ctx context.Context, c *change) error {
	r.load.SetRouting(c.def.Component, c.routing)
	r.load.SetBasis(c.def.Component, c.basis)
	if c.hasStray {
		r.load.AddGaps(c.def.Component, []replica.InputGap{{Cause: replica.GapScattered}})
	}
	for first := 0; first < int(c.To); first += waveTasks {
		count := min(int(c.To)-first, waveTasks)
		s := &newStates{first: first, batches: make([]chan []byte, count), prepared: make([]stateapi.Batch, count)}
		group, ctx := errgroup.WithContext(ctx)
		for i := range count {
			def := c.def
			def.Task, s.batches[i] = int32(first+i), make(chan []byte, 8)
			w := r.load.State(def, c.nodes[def.Task])
			group.Go(func() error { return s.write(ctx, i, w, c.progress) })
		}
		group.Go(func() (err error) {
			if c.Entries, err = c.fill(ctx, s); err == nil {
				for _, batches := range s.batches {
					close(batches)
				}
			}
			return err
		})
		if err := group.Wait(); err != nil {
			return err
		}
	}
	return nil
}

// has reports whether a task is one of these.
func (s *newStates) has(task int) bool { return task >= s.first && task < s.first+len(s.batches) }

// send adds a batch of puts to the state of one of the tasks, which keeps it.
func (s *newStates) send(ctx context.Context, task int, batch []byte) error {
	select {
	case s.batches[task-s.first] <- batch:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// sendToAll adds a batch of puts to the states of all the tasks.
func (s *newStates) sendToAll(ctx context.Context, batch []byte) (err error) {
	for i := 0; i < len(s.batches) && err == nil; i++ {
		err = s.send(ctx, s.first+i, batch)
	}
	return err
}

// prepare adds an operation to the prepared batch of one of the tasks.
func (s *newStates) prepare(task int, op byte, key, value []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if op == stateapi.OpDelete {
		s.prepared[task-s.first].Delete(key)
	} else {
		s.prepared[task-s.first].Put(key, value)
	}
}

// write stages one state.
func (s *newStates) write(ctx context.Context, i int, w *relay.Writer, progress relay.Progress) error {
	var entries shuffler
	for more := true; more; {
		var batch []byte
		select {
		case batch, more = <-s.batches[i]:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		if more {
			if err := stateapi.Operations(batch, entries.add); err != nil {
				return err
			}
		}
		if !more || len(entries.data) >= min(shuffleBytes/len(s.batches), taskShuffleBytes) {
			if err := entries.drain(ctx, w); err != nil {
				return err
			}
		}
	}
	if progress.Prepared != nil {
		if err := w.Write(ctx, relay.Record{Kind: relay.Prepared, Data: s.prepared[i].Bytes()}); err != nil {
			return err
		}
	}
	return w.Close(ctx, progress)
}

// shuffler changes the order of entries. They are read in the order of their hashes, and a table that grows in that order has them all at
// one end of a segment, which makes insertion many times slower.
type shuffler struct {
	data []byte
	// spans has the offsets of each entry's key, value and end.
	spans [][3]int32
}

func (s *shuffler) add(_ byte, key, value []byte) error {
	at := len(s.data)
	s.data = append(append(s.data, key...), value...)
	s.spans = append(s.spans, [3]int32{int32(at), int32(at + len(key)), int32(len(s.data))})
	return nil
}

func (s *shuffler) drain(ctx context.Context, w *relay.Writer) error {
	rand.Shuffle(len(s.spans), func(i, j int) { s.spans[i], s.spans[j] = s.spans[j], s.spans[i] })
	for _, e := range s.spans {
		if err := w.Put(ctx, s.data[e[0]:e[1]], s.data[e[1]:e[2]]); err != nil {
			return err
		}
	}
	s.data, s.spans = s.data[:0], s.spans[:0]
	return nil
}
