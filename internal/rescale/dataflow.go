// SPDX-License-Identifier: Apache-2.0

// This file has a dataflow's program divide the states of its stages. Package rescaleproto describes the protocol.

package rescale

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"

	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/internal/format/rescaleproto"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/topology"
)

// Program is the new build of a dataflow.
type Program struct {
	// Name stands for it in errors.
	Name   string
	Stages []topology.Stage
	// Start starts it with rescaleproto.Flag. The process ends with ctx.
	Start func(ctx context.Context) (rescaleproto.Process, error)
}

// planDataflow plans a change for every stage, because each task records the names and the numbers of tasks of all stages.
func (r *run) planDataflow() (changes []*change, _ error) {
	stages, shared := r.Program.Stages, false
	if stages == nil {
		return nil, fmt.Errorf("%s is not a dataflow; name the bolts to rescale, as in count=8", r.Program.Name)
	}
	for _, component := range componentsOf(r.old.states) {
		renamed := cmp.Or(r.renamed()[component], component)
		name, _, _ := strings.Cut(renamed, "@") // the second replica
		var tasks int32
		if i := slices.IndexFunc(stages, func(s topology.Stage) bool { return s.Name == name }); i >= 0 {
			tasks, shared = stages[i].Tasks, true
		}
		if incomplete(r.old.states, component) && tasks == 0 {
			continue // The new build abandons the stage, so nothing reads what is left of it.
		}
		if incomplete(r.old.states, component) && r.Target != nil {
			return nil, r.errPartlyLost(name)
		}
		c, err := r.newChange(component, tasks)
		if err != nil {
			return nil, err
		}
		if c.def.Encoder != stateapi.DataflowEncoder {
			return nil, c.refuse(errors.New("its state is not that of a dataflow"))
		}
		c.rename(renamed)
		c.fill = func(ctx context.Context, to *newStates) (uint64, error) { return r.runProgram(ctx, c, name, to) }
		changes = append(changes, c)
	}
	if !shared {
		return nil, fmt.Errorf("%s has none of the operators that have state: %s", r.Program.Name, strings.Join(componentsOf(r.old.states), ", "))
	}
	return changes, nil
}

// incomplete reports whether some of a component's tasks have no state.
func incomplete(states []relay.CutState, component string) bool {
	var found, tasks int32
	for i := range states {
		if states[i].Component == component {
			found++
			tasks = states[i].Tasks
		}
	}
	return found < tasks
}

// errPartlyLost refuses a stage that has lost some of its states. Unlike a bolt, it cannot go on with those empty, because its results would
// be wrong, and so the job would halt in any version.
func (r *run) errPartlyLost(stage string) error {
	name := r.old.scope.Topology
	return fmt.Errorf("some tasks of operator %q have lost their state, so no version can continue it; to keep the state of the other operators, "+
		"rename it, list the old name in Dataflow.Removed and use gust submit --update; or kill the job, and before the next submit "+
		"restore an export with gust state import --force, or start from scratch with gust state rm %s --all-machines", stage, name)
}

// renamed returns the new name of each component that has one.
func (r *run) renamed() map[string]string {
	if r.Target == nil {
		return nil
	}
	return r.Target.Renamed
}

// runProgram passes the old entries of a stage through the program.
func (r *run) runProgram(ctx context.Context, c *change, stage string, to *newStates) (entries uint64, _ error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	process, err := r.Program.Start(ctx)
	if err != nil {
		return 0, fmt.Errorf("start %s: %w", r.Program.Name, err)
	}
	var group errgroup.Group
	stopOn := func(err error) error {
		if err != nil && !programEnded(err) {
			cancel(err)
		}
		return err
	}
	group.Go(func() (err error) {
		entries, err = r.sendStage(ctx, c, stage, rescaleproto.NewWriter(process))
		return stopOn(err)
	})
	group.Go(func() error { return stopOn(receiveStage(ctx, bufio.NewReader(process), int(c.To), to)) })
	err = group.Wait()
	output := process.Wait()
	if cause := context.Cause(ctx); cause != nil {
		return 0, cause
	}
	if !programEnded(err) {
		return entries, err
	}
	if errcode.LacksRescaling.In(output) {
		return 0, fmt.Errorf("%s was built with a release of gust that cannot rescale; build it again", r.Program.Name)
	}
	return 0, fmt.Errorf("%s: %s", r.Program.Name, output)
}

// endedError marks the failure of a pipe to the program, whose own message then gives the reason.
type endedError struct{ error }

func programEnded(err error) bool {
	_, ok := errors.AsType[endedError](err)
	return ok
}

func ofPipe(err error) error {
	if errors.Is(err, syscall.EPIPE) || errors.Is(err, io.ErrUnexpectedEOF) {
		return endedError{err}
	}
	return err
}

// sendStage writes all frames to the program, and returns the number of old entries.
func (r *run) sendStage(ctx context.Context, c *change, stage string, w *rescaleproto.Writer) (uint64, error) {
	request, err := json.Marshal(rescaleproto.Request{Version: rescaleproto.Version, Stage: stage, From: int(c.From), To: int(c.To), Renamed: r.renamed()})
	if err != nil {
		return 0, err
	}
	if err := w.Write(rescaleproto.Frame{Kind: rescaleproto.Begin, Body: request}); err != nil {
		return 0, ofPipe(err)
	}
	var entries atomic.Uint64
	for _, kind := range []rescaleproto.Kind{rescaleproto.Survey, rescaleproto.Route} {
		err := r.old.each(ctx, c, func(_ context.Context, task int, read reading) error {
			var batch stateapi.Batch
			flush := func() error {
				defer batch.Reset()
				if kind == rescaleproto.Route {
					entries.Add(uint64(batch.Len()))
					r.advance(batch.Len())
				}
				return ofPipe(w.Write(rescaleproto.Frame{Kind: kind, Task: task, Body: batch.Bytes()}))
			}
			_, err := read(func(key, value []byte) error {
				if batch.Put(key, value); len(batch.Bytes()) < rescaleproto.BatchBytes {
					return nil
				}
				return flush()
			})
			if err != nil {
				return err
			}
			return flush()
		})
		if err != nil {
			return 0, err
		}
	}
	return entries.Load(), ofPipe(w.Write(rescaleproto.Frame{Kind: rescaleproto.End}))
}

func receiveStage(ctx context.Context, answers io.Reader, tasks int, to *newStates) error {
	for {
		f, err := rescaleproto.Read(answers, tasks)
		if err != nil || f.Kind == rescaleproto.End {
			return ofPipe(err)
		}
		if to.has(f.Task) {
			if err := to.send(ctx, f.Task, f.Body); err != nil {
				return err
			}
		}
	}
}
