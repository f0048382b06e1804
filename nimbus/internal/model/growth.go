// SPDX-License-Identifier: Apache-2.0

// The rules for which bolts the autoscaler may size.

package model

import (
	"errors"
	"fmt"
	"math"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/topology"
)

// inMemoryProvider is Storm's default, whose states end with their workers in any case.
const inMemoryProvider = "org.apache.storm.state.InMemoryKeyValueStateProvider"

// CheckAutoscaling returns why a component cannot have up to so many executors.
func (t *Topology) CheckAutoscaling(defaults config.Conf, id string, most int) error {
	_, hasHelpers := topology.HelpersOf(t.Code.User, id)
	switch {
	case t.IsDataflow():
		return errors.New("the tasks of a dataflow already share all cores of their workers; change the number of workers with gust storm rebalance")
	case t.MultiSite != nil:
		return errors.New("its topology spans sites")
	case t.Code.User.Spouts[id] != nil:
		return errors.New("it is a spout, whose busy time is not measured")
	case t.Code.User.Bolts[id] == nil:
		return errors.New("the running version has no such bolt")
	case hasHelpers || topology.Original(t.Code.User, id) != id || strings.HasPrefix(id, "__"):
		return errors.New("it has helper instances or is one, or belongs to the system")
	case most <= int(t.TaskCount(id)):
		return nil
	}
	return t.NeedsUpdate(id, t.Code.CheckNewTasks(defaults, id, most))
}

// NeedsUpdate continues the reason why a bolt cannot get more tasks, which may be nil.
func (t *Topology) NeedsUpdate(id string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("a maximum above its %d tasks takes an update, but %w", t.TaskCount(id), err)
}

// CheckNewTasks returns why a bolt must keep its number of tasks.
func (c *Code) CheckNewTasks(defaults config.Conf, id string, tasks int) error {
	conf := config.Merge(c.Conf, topology.ComponentConf(c.User, id))
	if most := conf.Int(config.TopologyMaxTaskParallelism, math.MaxInt32); int64(tasks) > most {
		return fmt.Errorf("%s is %d", config.TopologyMaxTaskParallelism, most)
	}
	for in, g := range c.User.Bolts[id].Common.Inputs {
		divided := g.All == nil && g.Direct == nil && (g.Fields == nil || len(g.Fields) > 0)
		if !divided && !strings.HasPrefix(in.StreamId, "$checkpoint") {
			return fmt.Errorf("its grouping of %s is all, global or direct, so more tasks would not divide that stream", in.ComponentId)
		}
	}
	return c.checkProviders(defaults)
}

// checkProviders refuses new tasks if states are stored outside gust. Storm names each state after the id of its task, and new tasks of
// one bolt shift the ids of others.
func (c *Code) checkProviders(defaults config.Conf) error {
	if c.User.Spouts[topology.CheckpointID] == nil {
		return nil
	}
	conf := config.Merge(defaults, c.Conf)
	for id := range c.User.Bolts {
		provider := config.Merge(conf, topology.ComponentConf(c.User, id)).String(config.TopologyStateProvider, "")
		if provider != "" && provider != inMemoryProvider && !strings.HasPrefix(provider, "io.github.guststream.") {
			return fmt.Errorf("%s finds its states by the ids of tasks, which that would change", provider)
		}
	}
	return nil
}
