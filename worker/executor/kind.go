// SPDX-License-Identifier: Apache-2.0

package executor

// This file finds out what runs a component.

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/multilang"
	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/stateapi/client"
	"github.com/gust-stream/gust/topology"
	"github.com/gust-stream/gust/topology/engine"
	"github.com/gust-stream/gust/tuple"
	"github.com/gust-stream/gust/worker/acker"
	"github.com/gust-stream/gust/worker/metrics"
)

// kind makes the executor of the component's kind.
func (b *builder) kind(c *core) (runner, error) {
	registry := b.config.Registry
	if c.component == tuple.AckerComponent {
		c.takesTrees = true
		return &trees{core: c, acker: acker.New(), executes: newSampler(b.counting.Rate), inputs: map[from]*metrics.Input{}}, nil
	}
	if b.config.Topology.Spouts[c.component] != nil {
		c.takesTrees = true
		s := &spout{core: c, max: int(c.conf.Int(config.TopologyMaxSpoutPending, 0)) * len(c.tasks)}
		s.forget()
		if registry != nil {
			if made := registry.NewSpout(c.component); made != nil {
				s.made = made
				return s, nil
			}
		}
		return newShellSpout(s), nil
	}
	if !strings.HasPrefix(c.component, "__") {
		c.tickSecs = c.conf.Int(config.TopologyTickTupleFreqSecs, 0)
	}
	if makeBolt, err := b.systemBolt(c); makeBolt != nil || err != nil {
		return b.linkedBolt(c, makeBolt, nil), err
	}
	if registry != nil {
		id := topology.Original(b.config.Topology, c.component)
		if made := registry.NewBolt(id); made != nil {
			return b.linkedBolt(c, func() component.Bolt { return registry.NewBolt(id) }, made), nil
		}
	}
	return newShellBolt(c, b.counting.Rate), nil
}

func (b *builder) linkedBolt(c *core, create func() component.Bolt, made component.Bolt) *bolt {
	return &bolt{
		core: c, executes: newSampler(b.counting.Rate), processes: newSampler(b.counting.Rate), make: create, made: made,
	}
}

// systemBolt gives what makes a bolt that is built into the worker, nil if the component is none.
func (b *builder) systemBolt(c *core) (func() component.Bolt, error) {
	line := func() func(string) {
		log := b.config.ComponentLog(c.component, c.first)
		return func(text string) { log.Info(text) }
	}
	if c.component == topology.EventLoggerID {
		write := b.config.Events
		if write == nil {
			write = line()
		}
		return func() component.Bolt { return eventLogger{write} }, nil
	}
	if bolt := b.config.Topology.Bolts[c.component]; bolt != nil && engine.IsLogInfo(bolt.BoltObject) {
		return func() component.Bolt { return tupleLogger{line()} }, nil
	}
	if entry, ok := metrics.LoggingEntry(b.config.Conf, c.component); ok {
		write := b.config.Metrics
		if write == nil {
			write = line()
		}
		bolt, err := metrics.NewLogging(entry, write)
		return func() component.Bolt { return bolt }, err
	}
	return nil, nil
}

// nurse tells an executor of child processes what they are.
func (b *builder) nurse(r runner) error {
	var n *nursery
	id := r.base().component
	switch r := r.(type) {
	case *shellBolt:
		n = &r.nursery
	case *shellSpout:
		n = &r.nursery
	default:
		return nil
	}
	process, err := engine.ReadChild(b.objectOf(id))
	if errors.Is(err, engine.ErrNoChild) {
		return fmt.Errorf("it is not linked into this program and is not a shell component either: %w", err)
	} else if err != nil {
		return err
	}
	dir := b.config.Resources
	if process.KeepDir {
		dir = ""
	}
	settings, err := multilang.ParseSettings(n.core.conf)
	if err != nil {
		return err
	}
	for _, warning := range settings.Warnings {
		b.warn(warning)
	}
	for _, key := range engine.Lacking(n.core.conf) {
		b.warn(key + " has no effect on a Go worker")
	}
	settings.KillWait = cmp.Or(b.config.KillWait, settings.KillWait)
	b.killWait = max(b.killWait, settings.KillWait)
	for _, t := range n.core.tasks {
		c := &child{task: t, config: multilang.Config{
			Command: process.Command, Env: process.Env, Dir: dir, PidDir: b.config.Pids, Component: id, Task: t.id,
			Conf: maps.Clone(map[string]any(n.core.conf)), Context: multilang.Context(b.config.Topology, b.names, t.id), Settings: settings,
			Vigils: b.vigils,
		}}
		if socket := b.config.StateSocket; socket != "" {
			c.config.Environ = append(os.Environ(), client.SocketVariable+"="+socket)
		}
		if t.spout == nil {
			c.config.Usage = &multilang.Usage{}
		}
		t.child = c
		n.children = append(n.children, c)
	}
	return nil
}
