// SPDX-License-Identifier: Apache-2.0

// This file reads the old states, as often as needed, and notices if they change.

package rescale

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/table"
	"github.com/gust-stream/gust/thrift/extension"
)

const (
	// workersTimeout is how long the workers of a killed topology may take to end, and workersPause is the interval of looking.
	workersTimeout = 2 * time.Minute
	workersPause   = 50 * time.Millisecond
	// readers is the number of states that are read at once.
	readers = 8
)

var (
	errChanged = relay.Errorf(extension.Conflict, "the state has been used meanwhile; run the command again")
	errMoved   = relay.Errorf(extension.Unavailable, "a state has moved to another supervisor meanwhile")
	// errEnough ends the reading of one state early.
	errEnough = errors.New("enough entries were read")
)

// oldStates are the states of a topology as they were when its last worker had ended.
type oldStates struct {
	caller relay.Caller
	scope  relay.Scope
	states []relay.CutState
	// late has, for a state that missed the commit of a checkpoint which others have committed, the changes of that checkpoint. A nil value
	// is a deletion.
	late []map[string][]byte
	// inUse is set if the topology still changes the states, so that each reading may find other entries.
	inUse bool
}

// openOldStates waits until no worker has a state open. held permits a topology whose workers have not started yet.
func openOldStates(ctx context.Context, c relay.Caller, scope relay.Scope, held bool) (*oldStates, error) {
	for deadline := time.Now().Add(workersTimeout); ; {
		listing, err := relay.List().Ask(ctx, c, scope, "", struct{}{})
		if err != nil {
			return nil, err
		}
		if listing.Running && !held {
			return nil, fmt.Errorf("topology %s is running; kill it, and wait until storm list no longer shows it", scope.Topology)
		}
		cut, err := relay.OpenCut(ctx, c, scope)
		if err != nil {
			return nil, err
		}
		i := slices.IndexFunc(cut.States, func(s relay.CutState) bool { return s.Connected })
		if i < 0 {
			defer cut.Close(ctx)
			o := &oldStates{caller: c, scope: cut.Scope, states: cut.States, late: make([]map[string][]byte, len(cut.States))}
			return o, o.readLate(ctx, cut)
		}
		cut.Close(ctx)
		if time.Now().After(deadline) {
			return nil, fmt.Errorf("a worker still has the state of %s open after %v", relay.TaskOf(cut.States[i].Name), workersTimeout)
		}
		if err := clock.Wait(ctx, workersPause); err != nil {
			return nil, err
		}
	}
}

// readLate fills late. The changes come at the end of a state's records, but must be known before its entries are passed on.
func (o *oldStates) readLate(ctx context.Context, cut *relay.Cut) error {
	for i := range o.states {
		if !cut.Completes(i) {
			continue
		}
		o.late[i] = map[string][]byte{}
		err := cut.Read(ctx, i, func(r relay.Record) error {
			if r.Kind != relay.Batch {
				return nil
			}
			return stateapi.Operations(r.Data, func(op byte, key, value []byte) error {
				if o.late[i][string(key)] = nil; op != stateapi.OpDelete {
					o.late[i][string(key)] = append([]byte{}, value...)
				}
				return nil
			})
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// open begins another cut, which must show the same states.
func (o *oldStates) open(ctx context.Context) (*relay.Cut, error) {
	cut, err := relay.OpenCut(ctx, o.caller, o.scope)
	if err != nil {
		return nil, err
	}
	if !slices.EqualFunc(o.states, cut.States, func(a, b relay.CutState) bool {
		return a.Definition == b.Definition && (o.inUse || a.Session == b.Session && a.Commit == b.Commit && !b.Connected)
	}) {
		cut.Close(ctx)
		if len(o.states) == len(cut.States) && !slices.EqualFunc(o.states, cut.States, func(a, b relay.CutState) bool { return a.Node == b.Node }) {
			return nil, errMoved
		}
		return nil, errChanged
	}
	return cut, nil
}

// confirm returns an error if a state has changed.
func (o *oldStates) confirm(ctx context.Context) error {
	cut, err := o.open(ctx)
	if err == nil {
		cut.Close(ctx)
	}
	return err
}

// reading reads the state of one task. It yields each committed entry once, and returns the prepared batch, if any.
type reading func(yield func(key, value []byte) error) (prepared []byte, err error)

// each calls visit for all old tasks of a change, for several at once.
func (o *oldStates) each(ctx context.Context, c *change, visit func(ctx context.Context, task int, read reading) error) error {
	cut, err := o.open(ctx)
	if err != nil {
		return err
	}
	defer cut.Close(ctx)
	group, groupCtx := errgroup.WithContext(ctx)
	group.SetLimit(readers)
	for task, i := range c.old {
		group.Go(func() error {
			return visit(groupCtx, task, func(yield func(key, value []byte) error) ([]byte, error) {
				if i == absent {
					return nil, nil
				}
				return o.read(groupCtx, cut, i, yield)
			})
		})
	}
	return group.Wait()
}

func (o *oldStates) read(ctx context.Context, cut *relay.Cut, i int, yield func(key, value []byte) error) (prepared []byte, err error) {
	late, current := o.late[i], yield
	if late != nil {
		current = func(key, value []byte) error {
			if _, replaced := late[string(key)]; replaced {
				return nil
			}
			return yield(key, value)
		}
	}
	err = cut.Read(ctx, i, func(r relay.Record) error {
		switch {
		case r.Kind == relay.Image:
			return table.EachOfImage(r.Data, r.Prefix, r.Depth, current)
		case r.Kind == relay.Prepared:
			prepared = bytes.Clone(r.Data)
		case late == nil && !o.inUse:
			return errChanged
		}
		return nil
	})
	for key, value := range late {
		if err == nil && value != nil {
			err = yield([]byte(key), value)
		}
	}
	return prepared, err
}
