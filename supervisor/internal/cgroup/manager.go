// SPDX-License-Identifier: Apache-2.0

package cgroup

// This file creates and finds the groups of workers, and keeps track of the limits that are not enforced.

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
)

// Manager manages the groups of one supervisor. It is safe for concurrent use.
type Manager struct {
	settings settings
	kernel   kernel
	log      *zap.Logger

	// mu guards the remaining fields. It may be taken while a Group's lock is held.
	mu       sync.Mutex
	prepared bool
	parents  []place
	// faults says why limits are not enforced, by worker id. The empty id stands for the parent groups.
	faults  map[string]string
	samples map[string]sample
}

// New returns nil unless the conf asks for control groups. It touches no file.
func New(conf config.Conf, log *zap.Logger) *Manager {
	if err := checkBool(conf, config.StormResourceIsolationPluginEnable); err != nil {
		log.Warn("resource limits are off", zap.Error(err))
	}
	if !conf.Bool(config.StormResourceIsolationPluginEnable, false) || conf.String(config.StormResourceIsolationPlugin, managerClass) != managerClass {
		return nil
	}
	return &Manager{settings: settingsOf(conf), kernel: realKernel(), log: log, faults: map[string]string{}, samples: map[string]sample{}}
}

// CheckConf names each setting of the limits that would have no effect, on a line of its own. It touches no file.
func CheckConf(conf config.Conf) error {
	if m := New(conf, zap.NewNop()); m != nil {
		return m.settings.check()
	}
	return nil
}

// parentGroups prepares the parent groups. It tries again at each call until that succeeds, so a repair needs no restart.
func (m *Manager) parentGroups() []place {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.prepared {
		var err error
		m.parents, err = m.prepare()
		m.prepared = err == nil
		m.setFault("", err)
		if m.prepared {
			for _, p := range m.parents {
				m.log.Info("workers run in control groups", zap.String("dir", p.dir), zap.Strings("controllers", p.controllers))
			}
		}
	}
	return m.parents
}

// setFault records or clears a fault, and logs a new one. The caller holds mu.
func (m *Manager) setFault(workerID string, err error) {
	if err == nil {
		delete(m.faults, workerID)
		return
	}
	text := strings.ReplaceAll(err.Error(), "\n", "; ")
	if workerID != "" {
		text = "worker " + workerID + ": " + text
	}
	if m.faults[workerID] != text {
		m.log.Error("resource limits are not enforced", zap.String("detail", text))
	}
	m.faults[workerID] = text
}

// Fault returns a reason why limits are not enforced, or "" if all are.
func (m *Manager) Fault() string {
	if m == nil {
		return ""
	}
	m.parentGroups()
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.faults) == 0 {
		return ""
	}
	return m.faults[slices.Min(slices.Collect(maps.Keys(m.faults)))]
}

// Create creates the group of a worker and sets its limits. The id must be safe as a file name.
func (m *Manager) Create(workerID string, r Request) *Group {
	if m == nil {
		return nil
	}
	g := &Group{m: m, id: workerID}
	for _, parent := range m.parentGroups() {
		p := parent.child(workerID)
		err := m.create(p)
		if err != nil { // An empty parent may have been removed, so the next worker prepares it again.
			g.outside = errors.Join(g.outside, err)
			m.mu.Lock()
			m.prepared = false
			m.mu.Unlock()
		}
		if exists(p.dir) {
			g.places = append(g.places, p)
		}
	}
	g.checkComplete()
	g.Limit(r)
	return g
}

// Find returns the group of a worker that an earlier supervisor started. pid is the worker's process, or 0 if that has ended.
func (m *Manager) Find(workerID string, pid int) *Group {
	if m == nil {
		return nil
	}
	g := &Group{m: m, id: workerID}
	parents := m.parentGroups()
	if pid == 0 {
		for _, parent := range parents {
			if p := parent.child(workerID); exists(p.dir) {
				g.places = append(g.places, p)
			}
		}
		return g
	}
	// The process says where its group is, which need not be below this supervisor's parent groups.
	for _, controller := range m.settings.controllers {
		if p, err := m.kernel.groupOf(strconv.Itoa(pid), controller); err == nil && filepath.Base(p.dir) == workerID {
			g.places = withController(g.places, p, controller)
		}
	}
	if p, ok := g.with(memoryController); ok {
		g.oldKills = p.kills()
	}
	g.checkComplete()
	g.report(nil)
	return g
}

// checkComplete notes whether the group lacks a controller with limits that the conf lists.
func (g *Group) checkComplete() {
	for _, controller := range []string{memoryController, cpuController} {
		if _, ok := g.with(controller); !ok && g.outside == nil && slices.Contains(g.m.settings.controllers, controller) {
			g.outside = fmt.Errorf("it was started without a %s group, and gets one when it restarts", controller)
		}
	}
}
