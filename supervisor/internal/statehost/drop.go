// SPDX-License-Identifier: Apache-2.0

// This file drops the states that a new submit of a topology makes obsolete.

package statehost

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/localstate"
)

const (
	// droppedDir, in the state directory, has a marker file for each topology whose obsolete states have been dropped.
	droppedDir = "dropped"
	// dropTimeout is how long the launch of a worker waits for DropObsolete.
	dropTimeout = 20 * time.Second
)

// DropObsolete must be called before a worker of a topology starts. If a submit changes a component's number of tasks, Nimbus
// lists the component in gust.state.drop, and DropObsolete removes its states that have another number of tasks. States with
// the new number stay, because they may have migrated here with their tasks.
//
// A marker file is written after the removals, and makes later calls for the same topology id return at once. After a crash
// before that, the next call removes what is left.
func (h *Host) DropObsolete(ctx context.Context, topologyID string, conf config.Conf) error {
	drop := conf.Strings(config.GustStateDrop)
	if len(drop) == 0 || h.cfg.Server.Dir == "" {
		return nil
	}
	done := filepath.Join(h.cfg.Server.Dir, droppedDir, topologyID)
	if _, err := os.Stat(done); err == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, dropTimeout)
	defer cancel()
	m := h.Machine()
	if m == nil {
		return errors.New("drop states of an earlier submit: the state server is not running")
	}
	select {
	case <-m.Ready():
	case <-ctx.Done():
		return fmt.Errorf("drop states of an earlier submit: %w", ctx.Err())
	}
	name, owner := conf.String(config.TopologyName, ""), conf.String(config.TopologySubmitterUser, "")
	for _, info := range m.Store().Namespaces() {
		if info.Topology != name || info.Owner != owner || !info.Dropped(drop) {
			continue
		}
		if err := m.Store().Remove(ctx, info.Name); err != nil {
			return fmt.Errorf("drop state of task %d of %s: %w", info.Task, info.Component, err)
		}
		h.log.Info("dropped a state because its component was resubmitted with another number of tasks", zap.String("topology_id", topologyID), zap.String("component_id", info.Component),
			zap.Int32("task", info.Task), zap.Int32("tasks_then", info.Tasks))
	}
	return h.markDropped(done)
}

// markDropped writes the marker file done, and removes markers that are older than both the retention time and one day.
func (h *Host) markDropped(done string) error {
	if err := os.MkdirAll(filepath.Dir(done), 0o700); err != nil {
		return fmt.Errorf("record that obsolete states were dropped: %w", err)
	}
	all, err := os.ReadDir(filepath.Dir(done))
	for _, entry := range all {
		if info, err := entry.Info(); err == nil && time.Since(info.ModTime()) > max(h.cfg.Server.Retain, 24*time.Hour) {
			err = os.Remove(filepath.Join(filepath.Dir(done), entry.Name()))
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				return fmt.Errorf("remove an old marker of dropped states: %w", err)
			}
		}
	}
	if err == nil {
		err = localstate.WriteFile(done, nil, 0o600)
	}
	if err != nil {
		return fmt.Errorf("record that obsolete states were dropped: %w", err)
	}
	return nil
}
