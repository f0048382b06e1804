// SPDX-License-Identifier: Apache-2.0

package bridge

// This file has what spouts and bolts have in common: their description, their context and their reports.

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/ambient"
	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/tuple"
)

// Option configures a spout or a bolt.
type Option struct {
	key   string
	value any
}

// Conf sets a key in the component's configuration, on top of the topology's. The adapters themselves read these keys:
//
//	topology.max.spout.pending      limits the tuples that a spout's task emits between two committed checkpoints
//	topology.tick.tuple.freq.secs   sends tick tuples to a bolt, which one that acks in batches needs
//	topology.message.timeout.secs   limits how long a bolt may ack nothing; the default is 30, whatever the topology has
func Conf(key string, value any) Option { return Option{key, value} }

// description is what the caller has said about a spout or a bolt.
type description struct {
	fields []string
	conf   config.Conf
	err    error
}

// describe checks the arguments of a constructor. complete says that none of its functions is nil and that its command is not empty.
func describe(complete bool, fields []string, options []Option) description {
	d := description{fields: slices.Clone(fields), conf: config.Conf{}}
	for _, o := range options {
		if o.key != "" {
			d.conf[o.key] = o.value
		}
	}
	d.conf = config.Normalize(d.conf)
	switch {
	case !complete:
		d.err = errors.New("a function is nil, or a command or a name is empty")
	case len(fields) == 0 || len(slices.Compact(slices.Sorted(slices.Values(fields)))) != len(fields):
		d.err = fmt.Errorf("the tuples need at least one field, and no field may be named twice, but they have %q", fields)
	default:
		d.err = config.ValidateTopology(d.conf)
	}
	return d
}

// home is the place in which one task of a spout or a bolt runs. It implements the methods of component.Runner that both have.
type home struct {
	component.Context
	worker ambient.Worker
	log    *zap.Logger
	// reported is the last error that the component has reported.
	reported error
}

func newHome(ctx context.Context, task dataflow.Task, own config.Conf) (*home, error) {
	defaults, err := config.Builtin()
	if err != nil {
		return nil, err
	}
	w := ambient.From(ctx)
	conf := config.Merge(config.Merge(defaults, w.Conf), own)
	conf[config.TopologyName] = task.Dataflow
	h := &home{
		worker: w, log: task.Log,
		Topology: w.Topology, Component: task.Operator, Conf: conf, Tasks: map[int32]string{}, Dir: w.Resources,
		Task: int32(task.Index + 1),
	}
	for i := range int32(task.Count) {
		h.Tasks[i+1] = task.Operator
	}
	return h, nil
}

// Report implements component.Runner. As in Storm, a reported error stops nothing.
func (h *home) Report(err error) {
	if h.reported = err; h.worker.Report != nil {
		h.worker.Report(err)
		return
	}
	h.log.Error("a component has reported an error", zap.String("component_id", h.Component), zap.Error(err))
}

// Log implements component.Runner.
func (h *home) Log(level component.Level, message string) {
	levels := [...]zapcore.Level{zap.DebugLevel, zap.DebugLevel, zap.InfoLevel, zap.WarnLevel, zap.ErrorLevel}
	h.log.Log(levels[min(max(level, component.Trace), component.Error)], message)
}

// Metric implements component.Runner. A dataflow has no metrics consumers.
func (*home) Metric(string, any) {}

// EmitDirect implements component.Runner.
func (*home) EmitDirect(int32, *component.Stream, *tuple.Tuple, []*tuple.Tuple, any, []any) error {
	return errors.New("a component in a dataflow has no direct streams")
}

// onlyStream returns the streams of a component, which are the default stream alone.
func onlyStream(fields []string) []*component.Stream {
	return []*component.Stream{{Name: tuple.DefaultStream, Fields: fields}}
}

// closeComponent closes a linked spout or bolt.
func closeComponent(c any) error {
	if closer, ok := c.(component.Closer); ok {
		return closer.Close()
	}
	return nil
}
