// SPDX-License-Identifier: Apache-2.0

// This file serves this machine's part of a cut. internal/state/relay/cut.go describes the protocol.

package statehost

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/shard"
	"github.com/gust-stream/gust/thrift/extension"
)

// cutMemory limits the old values that one cut keeps on one machine, in bytes.
const cutMemory = 512 << 20

// cutReader turns the cut of one state into a stream of records.
type cutReader struct {
	cut *shard.Cut

	mu     sync.Mutex // guards the fields below
	offset int64      // of unsent in the whole stream
	unsent []byte     // the end of buffer
	buffer []byte
	image  []byte
	ended  bool // buffer has the last record
}

func (h *Host) hold(ctx context.Context, scope relay.Scope, q relay.HoldRequest) ([]relay.CutState, error) {
	store, err := h.readyStore()
	if err != nil {
		return nil, err
	}
	names := make([]stateapi.Name, len(q.Tasks))
	for i, task := range q.Tasks {
		names[i] = scope.Name(task.Component, task.Index)
	}
	var connected map[uint64]struct{}
	if m := h.Machine(); m != nil {
		connected = m.Connected() // This precedes the cut, so a client that is not listed has made all its changes.
	}
	var delay time.Duration
	if q.Delay {
		delay = relay.HoldTime + min(max(q.Longer, 0), relay.MaxHoldTime-relay.HoldTime)
	}
	cuts, release, err := store.Cut(ctx, names, cutMemory, delay)
	if err != nil {
		return nil, err
	}
	t := &transfer{release: release, readers: map[relay.Task]*cutReader{}}
	states := make([]relay.CutState, len(cuts))
	for i, c := range cuts {
		t.readers[q.Tasks[i]] = &cutReader{cut: c}
		states[i] = relay.CutState{Definition: c.Info.Definition, Entries: c.Info.Entries, Bytes: c.Info.Bytes, Session: c.Info.Session, Commit: c.Info.Commit}
		_, states[i].Connected = connected[c.Info.Session]
		if c.Finish.HasCommitted {
			states[i].Committed = &c.Finish.CommittedTx
		}
		if c.Finish.Prepared {
			states[i].Prepared = &c.Finish.TxID
		}
	}
	if added, err := h.calls.add(transferID{scope, q.ID}, t); added != t {
		t.close()
		return nil, errors.Join(errors.New("the cut was not begun"), err)
	}
	return states, nil
}

func (h *Host) release(_ context.Context, scope relay.Scope, id string) (none struct{}, _ error) {
	t, err := h.calls.find(transferID{scope, id})
	if err == nil && (t.release == nil || !t.release()) {
		err = relay.Errorf(extension.Unavailable, "the topology's supervisors did not all answer in time, so they were not at one checkpoint")
	}
	return none, err
}

func (h *Host) readCut(ctx context.Context, scope relay.Scope, q relay.ReadRequest, _ []byte) (ended bool, body []byte, _ error) {
	t, err := h.calls.find(transferID{scope, q.ID})
	if err != nil {
		return false, nil, err
	}
	r := t.readers[q.Task]
	if r == nil {
		return false, nil, relay.Errorf(extension.NotFound, "the cut does not include %s", q.Task)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if q.Offset != r.offset {
		return false, nil, relay.Errorf(extension.Invalid, "the state of %s is read at byte %d instead of %d", q.Task, q.Offset, r.offset)
	}
	if len(r.unsent) < relay.MaxBody && !r.ended {
		if err := r.fill(ctx); err != nil {
			r.cut.Close() // a piece may be lost
			return false, nil, err
		}
	}
	body = r.unsent[:min(len(r.unsent), relay.MaxBody)]
	r.unsent, r.offset = r.unsent[len(body):], r.offset+int64(len(body))
	if ended = r.ended && len(r.unsent) == 0; ended {
		r.unsent, r.buffer, r.image = nil, nil, nil
	}
	return ended, body, nil
}

// fill appends records to the unsent bytes until they fill a body or the state ends.
func (r *cutReader) fill(ctx context.Context) error {
	r.buffer = append(r.buffer[:0], r.unsent...)
	stream := r.buffer
	for len(stream) < relay.MaxBody && !r.ended {
		p, err := r.cut.Next(ctx, r.image[:0])
		if err != nil {
			return err
		}
		records := []relay.Record{{Kind: relay.Image, Prefix: p.Prefix, Depth: p.Depth, Data: p.Image}, {Kind: relay.Batch, Data: p.Patch}}
		if p.Last && r.cut.Finish.Prepared {
			records = append(records, relay.Record{Kind: relay.Prepared, Data: r.cut.Finish.Pending})
		}
		for _, record := range records {
			if len(record.Data) == 0 {
				continue
			}
			if stream, err = record.Append(stream); err != nil {
				return err
			}
		}
		if r.ended = p.Last; p.Image != nil {
			r.image = p.Image
		}
	}
	r.buffer, r.unsent = stream, stream
	return nil
}
