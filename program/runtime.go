// SPDX-License-Identifier: Apache-2.0

package program

// This file connects a topology's binary to the runtime of a dataflow, which this package does not import.

import (
	"context"
	"errors"
	"io"

	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/worker"
	"github.com/gust-stream/gust/worker/local"
)

// runtime is what the component.Runtime of a dataflow can do.
type runtime interface {
	// CheckForCluster returns the reason why the topology can run only in this process, or nil.
	CheckForCluster() error
	// NewEngine is a worker.Factory.
	NewEngine(setup worker.Setup) (worker.Engine, error)
	// Run runs all tasks in this process. It writes its progress and its summary to the writers that are not nil.
	Run(ctx context.Context, o local.Options, progress, summary io.Writer) (local.Summary, error)
}

// factoryOf returns what runs the topology's executors in a Go worker.
func factoryOf(t *component.Topology) worker.Factory {
	if r, ok := t.Runtime().(runtime); ok {
		return r.NewEngine
	}
	return worker.Executors(t)
}

// registryOf returns what runs the topology's components as child processes.
func registryOf(t *component.Topology) component.Registry {
	if t.Runtime() != nil {
		return misplaced{}
	}
	return t
}

// misplaced stands for every stage of a dataflow that is started as a child process, as Apache Storm would. It fails when it is opened,
// so that the reason appears among the component's errors.
type misplaced struct{}

var errMisplaced = errors.New("this topology is a dataflow, which cannot run on Java workers; submit it to a cluster of gust's Nimbus and supervisors")

func (m misplaced) NewSpout(string) component.Spout                     { return m }
func (misplaced) NewBolt(string) component.Bolt                         { return nil }
func (misplaced) Open(*component.Context, *component.SpoutOutput) error { return errMisplaced }
func (misplaced) Next(*component.SpoutOutput) error                     { return errMisplaced }
