// SPDX-License-Identifier: Apache-2.0

package local

// This file remembers how the input of each bolt was grouped, and refuses a run that would send the keys of a state to other tasks.
// It also warns of keyed state behind a shuffle grouping.

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/disk/atomicfile"
	"github.com/gust-stream/gust/internal/format/routing"
	"github.com/gust-stream/gust/internal/state/inputs"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/shard"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	routingsName    = "routings.json"
	routingsVersion = 1
)

// routingsFile has the inputs with which the bolts have last run, by the names of the topology and of the bolt.
type routingsFile struct {
	Version    int                                  `json:"version"`
	Topologies map[string]map[string]routing.Inputs `json:"topologies"`
}

func readRoutings(path string) (routingsFile, error) {
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return routingsFile{routingsVersion, map[string]map[string]routing.Inputs{}}, nil
	}
	var file routingsFile
	if err != nil {
		return file, fmt.Errorf("read the groupings of the last run: %w", err)
	}
	if json.Unmarshal(data, &file) != nil || file.Version != routingsVersion || file.Topologies == nil {
		return file, fmt.Errorf("%s is damaged or of a newer gust; remove it to run without a check of the groupings", path)
	}
	return file, nil
}

// followRoutings compares a topology's groupings with those of its states, and stores them for the next run.
func (s stateServer) followRoutings(name string, user *storm.StormTopology, conf config.Conf) error {
	if !s.kept {
		return nil
	}
	path := filepath.Join(s.server.Dir, routingsName)
	file, err := readRoutings(path)
	if err != nil {
		return err
	}
	next := inputs.Of(user)
	if err := checkRoutings(name, s.server.Store().Namespaces(), file.Topologies[name], next, conf.Strings(config.GustStateRegrouped)); err != nil {
		return err
	}
	if file.Topologies[name] == nil {
		file.Topologies[name] = map[string]routing.Inputs{}
	}
	maps.Copy(file.Topologies[name], next) // A bolt that this run lacks keeps its state, and so its entry.
	data, _ := json.Marshal(file)          // It has only strings and integers.
	if err := atomicfile.Write(path, path+".tmp", 0o600, data); err != nil {
		return fmt.Errorf("store the groupings: %w", err)
	}
	return nil
}

func checkRoutings(name string, states []shard.Info, old, next map[string]routing.Inputs, regrouped []string) error {
	for _, state := range states {
		bolt := stateapi.ComponentOf(state.Component, func(id string) bool { return next[id] != nil })
		if state.Topology != name || state.Tasks < 2 || slices.Contains(regrouped, bolt) {
			continue
		}
		if change := routing.Compare(old[bolt], next[bolt]); change != nil {
			return fmt.Errorf("bolt %s has keyed state, and %v, so its keys would go to tasks that do not have their state; "+
				"use another state directory, or name the bolt in %s to leave the entries on their tasks", bolt, change, config.GustStateRegrouped)
		}
	}
	return nil
}

// warnOfShuffled logs the bolts that have keyed state in several tasks behind a shuffle grouping. Only a run shows which bolts have state.
func (s stateServer) warnOfShuffled(name string, user *storm.StormTopology, log *zap.Logger) {
	if s.server == nil {
		return
	}
	all := inputs.Of(user)
	warned := map[string]bool{}
	for _, state := range s.server.Store().Namespaces() {
		bolt := state.Component
		if state.Topology != name || state.Tasks < 2 || warned[bolt] || !all[bolt].OnlyShuffled() {
			continue
		}
		warned[bolt] = true
		log.Warn(routing.ShuffledWarning(bolt))
	}
}
