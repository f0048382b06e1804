// SPDX-License-Identifier: Apache-2.0

package client

// This file ties a state to a bolt's task and to the acking of its tuples.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/gust-stream/gust/internal/format/statettl"
	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/stateapi"
)

// Task is the state of a bolt, and the tuples that wait for its commit.
type Task struct {
	*State

	out  *component.Output
	held []*component.Tuple
	// covered is how many of the held tuples the commit in flight covers.
	covered int
	pace    commitPace
}

// ForTask opens the state of a bolt that is being prepared, whether the bolt is linked into a worker or runs as
// its child process. Keys and values are raw bytes, and expire as gust.state.ttl.secs says.
//
// A tuple must be acked only after its change is committed, or a crash between the two would lose the change. A
// bolt therefore passes each tuple to AckAfterCommit instead of acking it, and calls CommitAndAck on each tick,
// and in its Flush if any is Held. A bolt that chooses its own times for commits calls Hold instead. A tuple that
// is replayed after a crash changes the state again. Counts can thus be too high but never too low, and idempotent
// updates are exact.
func ForTask(ctx *component.Context, out *component.Output) (*Task, error) {
	socket := cmp.Or(ctx.StateSocket, os.Getenv(SocketVariable))
	if socket == "" {
		return nil, fmt.Errorf("state of task %d of %s: %s is not set: this worker's supervisor keeps no state",
			ctx.Task, ctx.Component, SocketVariable)
	}
	d, err := DefinitionOf(ctx)
	if err != nil {
		return nil, err
	}
	cfg := Config{Socket: socket, Wait: waitOf(ctx.Conf), Log: loggerOf(out)}
	if cfg.TTL, cfg.MaxGap, err = statettl.Settings(ctx.Conf, ctx.Component); err != nil {
		return nil, fmt.Errorf("state of task %d of %s: %w", ctx.Task, ctx.Component, err)
	}
	s, err := Open(context.Background(), cfg, d)
	if err != nil {
		return nil, err
	}
	return &Task{State: s, out: out, pace: paceOf(ctx, d.Tasks)}, nil
}

// waitOf returns two thirds of the message timeout or of the child process timeout, whichever is shorter.
func waitOf(conf map[string]any) time.Duration {
	seconds := func(key string) time.Duration {
		if n, ok := conf[key].(int64); ok && n > 0 {
			return time.Duration(n) * time.Second
		}
		return 0
	}
	child := cmp.Or(seconds("topology.subprocess.timeout.secs"), seconds("supervisor.worker.timeout.secs"), DefaultWait*3/2)
	return min(cmp.Or(seconds("topology.message.timeout.secs"), DefaultWait*3/2), child) * 2 / 3
}

// DefinitionOf returns the definition of a task's state.
func DefinitionOf(ctx *component.Context) (stateapi.Definition, error) {
	topology, _ := ctx.Conf["topology.name"].(string)
	if topology == "" {
		return stateapi.Definition{}, fmt.Errorf("state of task %d of %s: the conf has no topology.name", ctx.Task, ctx.Component)
	}
	owner, _ := ctx.Conf["topology.submitter.user"].(string)
	d := stateapi.Definition{
		Topology: topology, Owner: owner, Component: ctx.Component,
		Shards: stateapi.DefaultShards, Encoder: "bytes",
	}
	if n, ok := ctx.Conf["gust.state.shards"].(int64); ok && n > 0 {
		d.Shards = int32(n)
	}
	for task, component := range ctx.Tasks {
		if component != ctx.Component {
			continue
		}
		d.Tasks++
		if task < ctx.Task {
			d.Task++
		}
	}
	return d, nil
}

// Hold keeps a tuple until the changes made so far are committed.
func (t *Task) Hold(of *component.Tuple) { t.held = append(t.held, of) }

// Held returns the number of tuples that wait for a commit.
func (t *Task) Held() int { return len(t.held) }

// AckAfterCommit holds a tuple, and commits the changes made so far in the background once enough acks have gathered. Each
// call acks the tuples whose commit has ended. If that has failed, it discards the buffered changes, fails all held tuples so that they
// are replayed, and reports the error as the component's.
func (t *Task) AckAfterCommit(of *component.Tuple) {
	t.Hold(of)
	if t.inFlight != nil {
		if !t.attempt.isDue() {
			return
		}
		if err := t.ackCommitInFlight(); err != nil {
			t.out.Report(err)
			return
		}
	}
	if now := time.Now(); t.pace.isDue(now, len(t.held)) {
		t.pace.began = now
		t.covered = len(t.held)
		t.beginCommit()
	}
}

// CommitAndAck commits the changes and acks the held tuples. If the commit fails, it discards the buffered
// changes, fails the tuples so that they are replayed, and returns the error.
func (t *Task) CommitAndAck() error {
	if t.inFlight != nil {
		err := t.ackCommitInFlight()
		if err != nil || len(t.held)+len(t.dirty.list) == 0 {
			return err
		}
	}
	t.pace.began = time.Now()
	return t.settle(len(t.held), t.CommitNow())
}

func (t *Task) ackCommitInFlight() error { return t.settle(t.covered, t.endCommit()) }

// settle acks the oldest held tuples after their commit. If that has failed, it fails all, because later changes build on the lost ones.
func (t *Task) settle(covered int, err error) error {
	t.pace.ended = time.Now()
	end := t.out.Ack
	if err != nil {
		t.dirty = newChanges()
		end = t.out.Fail
		covered = len(t.held)
	}
	for _, of := range t.held[:covered] {
		end(of)
	}
	t.held = slices.Delete(t.held, 0, covered)
	return err
}

// Close commits, acks and ends the session.
func (t *Task) Close() error { return errors.Join(t.CommitAndAck(), t.State.Close()) }

// loggerOf returns a logger that writes warnings and errors to the component's log.
func loggerOf(out *component.Output) *zap.Logger {
	lines := zapcore.NewConsoleEncoder(zapcore.EncoderConfig{MessageKey: "M", EncodeDuration: zapcore.StringDurationEncoder, SkipLineEnding: true})
	return zap.New(zapcore.NewCore(lines, zapcore.AddSync(logWriter{out}), zapcore.WarnLevel))
}

type logWriter struct{ out *component.Output }

func (w logWriter) Write(line []byte) (int, error) {
	w.out.Log(component.Warn, strings.TrimSpace(string(line)))
	return len(line), nil
}
