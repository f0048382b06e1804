// SPDX-License-Identifier: Apache-2.0

// This file reads all states of a topology as of one moment, while the topology keeps running.
//
//  1. Nimbus asks every primary to begin a cut of its states (Hold). From then on, a primary remembers the old value of each key that
//     changes before it has been read; see shard.Cut.
//  2. If the topology has checkpoints, each primary also delays changes to those states until Nimbus has heard from all primaries
//     (Release), or for HoldTime at most. If no hold has expired, there was a moment at which all states were as the cut shows them. The
//     cut then equals what a crash at that moment would have left. Otherwise Nimbus begins again.
//  3. The client completes the checkpoint that was being committed at that moment (settle), and reads the states.
//
// A cut exists only in memory and changes no state, so a crash of any party merely ends it.

package relay

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// HoldTime is the longest that a cut of one site delays a change, and MaxHoldTime the longest that a cut of several does.
const (
	HoldTime    = time.Second
	MaxHoldTime = 8 * time.Second
)

// CutState is one state in a cut. Entries and Bytes may be a commit behind.
type CutState struct {
	stateapi.Definition
	// Bolt is the component to which a state with a slash in its name belongs, if that is known.
	Bolt string `json:"bolt,omitempty"`
	// Routing is the stored form of the bolt's routing.Inputs, if they are known.
	Routing string `json:"routing,omitempty"`
	// Basis is the stored form of what else the state was built from, if that is known.
	Basis string `json:"basis,omitempty"`
	// Gaps are the state's gaps, and an open gap with the cause replica.GapImported for the input that follows the cut.
	Gaps []replica.InputGap `json:"gaps,omitempty"`

	Progress
	Node    string `json:"node"`
	Entries uint64 `json:"entries"`
	Bytes   uint64 `json:"bytes"`
	// Session and Commit change when the state is opened or changed. Connected is set while a client has it open.
	Session   uint64 `json:"session"`
	Commit    uint64 `json:"commit"`
	Connected bool   `json:"connected,omitempty"`
}

// CutInfo describes a cut.
type CutInfo struct {
	ID    string `json:"id"`
	Scope Scope  `json:"scope"`
	Site  string `json:"site,omitempty"`
	// Checkpointed is set if the topology has checkpoints, so that all states were cut at the same moment.
	Checkpointed bool       `json:"checkpointed"`
	States       []CutState `json:"states"`
}

// HoldRequest begins a cut on one supervisor. With Delay, changes wait until Release.
type HoldRequest struct {
	ID    string `json:"id"`
	Tasks []Task `json:"tasks"`
	Delay bool   `json:"delay"`
	// Longer is added to HoldTime. Supervisors of gust 0.3.0 refuse it.
	Longer time.Duration `json:"longer,omitempty"`
}

// ReadRequest asks for the bytes of a state's stream of records that follow Offset. The stream can be read only once, in order.
type ReadRequest struct {
	ID     string `json:"id"`
	Task   Task   `json:"task"`
	Offset int64  `json:"offset"`
}

// BeginCut returns the operation with which Nimbus begins a cut.
func BeginCut() Op[struct{}, CutInfo] { return Op[struct{}, CutInfo]{Name: "beginCut", Changes: true} }

// Hold returns the operation with which a supervisor begins its part of a cut.
func Hold() Op[HoldRequest, []CutState] {
	return Op[HoldRequest, []CutState]{Name: "hold", Internal: true}
}

// Release returns the operation that lets changes continue. It fails if the hold has expired.
func Release() Op[string, struct{}] { return Op[string, struct{}]{Name: "release", Internal: true} }

// ReadCut returns the operation that reads from a cut. Its result is true at the end of the stream.
func ReadCut() Op[ReadRequest, bool] { return Op[ReadRequest, bool]{Name: "readCut"} }

// Cut is a frozen view of a topology's states.
type Cut struct {
	CutInfo

	caller Caller
	// prepared says for each state what its Prepared record becomes: Prepared, Batch, or 0 if it is dropped.
	prepared []Kind
	nodes    []string
	stop     func()
}

// OpenCut begins a cut, which lasts until Close or until ctx ends.
func OpenCut(ctx context.Context, c Caller, scope Scope) (*Cut, error) {
	info, err := BeginCut().Ask(ctx, c, scope, "", struct{}{})
	if err != nil {
		return nil, err
	}
	return newCut(ctx, c, info), nil
}

// newCut keeps a cut alive that Nimbus has begun.
func newCut(ctx context.Context, c Caller, info CutInfo) *Cut {
	cut := &Cut{CutInfo: info, caller: c, prepared: settle(info.States, info.Checkpointed)}
	for _, s := range info.States {
		cut.nodes = append(cut.nodes, s.Node)
	}
	slices.Sort(cut.nodes)
	cut.nodes = slices.Compact(cut.nodes)
	cut.stop = keepAlive(ctx, c, info.Scope, cut.nodes, info.ID)
	return cut
}

// settle brings the Progress of all states to one checkpoint, and returns what becomes of each state's prepared batch.
//
// A checkpoint that any task has committed was prepared by all, so it is committed in the others too. A dataflow may drop a checkpoint
// that no task has committed. In Storm only the checkpoint spout can decide that, so those batches stay prepared, as after a crash.
func settle(states []CutState, checkpointed bool) []Kind {
	type checkpoint struct {
		run  string // the two runs of a dataflow take their checkpoints independently
		txid int64
	}
	of := func(s *CutState, txid int64) checkpoint {
		if _, run, ok := strings.Cut(s.Component, "@"); ok && s.Encoder == stateapi.DataflowEncoder {
			return checkpoint{run, txid}
		}
		return checkpoint{txid: txid}
	}
	committed := map[checkpoint]bool{}
	for i := range states {
		if s := &states[i]; s.Committed != nil && checkpointed {
			committed[of(s, *s.Committed)] = true
		}
	}
	kinds := make([]Kind, len(states))
	for i := range states {
		switch s := &states[i]; {
		case s.Prepared == nil:
		case committed[of(s, *s.Prepared)]:
			kinds[i], s.Progress = Batch, Progress{Committed: s.Prepared}
		case s.Encoder == stateapi.DataflowEncoder:
			s.Prepared = nil
		default:
			kinds[i] = Prepared
		}
	}
	return kinds
}

// Read yields the records of the state with index i in States. A record's data is valid only during the call of yield. Each state can be
// read once, and different ones concurrently.
func (c *Cut) Read(ctx context.Context, i int, yield func(Record) error) error {
	q := ReadRequest{ID: c.ID, Task: TaskOf(c.States[i].Name)}
	settled := func(r Record) error {
		if r.Kind == Prepared {
			if r.Kind = c.prepared[i]; r.Kind == 0 {
				return nil
			}
		}
		return yield(r)
	}
	for stream := []byte(nil); ; {
		ended, longer, err := ReadCut().Exchange(ctx, c.caller, c.Scope, c.States[i].Node, q, nil, stream)
		if err != nil {
			return fmt.Errorf("read the state of %s: %w", q.Task, err)
		}
		q.Offset += int64(len(longer) - len(stream))
		switch stream, err = SplitRecords(longer, settled); {
		case err != nil:
			return err
		case ended && len(stream) > 0:
			return fmt.Errorf("the state of %s ends within a record: %w", q.Task, stateapi.ErrCorrupt)
		case ended:
			return nil
		}
	}
}

// Close ends the cut, even if ctx has ended.
func (c *Cut) Close(ctx context.Context) {
	c.stop()
	tell(context.WithoutCancel(ctx), End(), c.caller, c.Scope, c.nodes, c.ID)
}
