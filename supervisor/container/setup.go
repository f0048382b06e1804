// SPDX-License-Identifier: Apache-2.0

package container

// This file lays out a worker's directory and marks the slot as its own before the worker starts.

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/localstate"
)

// setUp makes the worker's directory, its artifacts directory, the metadata files, and the links.
func (w *Worker) setUp(cmd Command) error {
	layout := w.l.cfg.Layout
	if err := w.takeSlot(cmd); err != nil {
		return err
	}
	return w.user.Do(func() error { return fillWorkerDir(layout, cmd, layout.WorkerArtifacts(cmd.Topology.ID, cmd.Port)) })
}

// giveDirs creates the two directories that a worker writes into, for its user alone. Their mode protects the logs and dumps
// that a JVM creates there, whatever the umask.
func (w *Worker) giveDirs(cmd Command) error {
	layout := w.l.cfg.Layout
	for _, dir := range []string{layout.Worker(w.id), layout.WorkerArtifacts(cmd.Topology.ID, cmd.Port)} {
		if err := w.user.Give(dir); err != nil {
			return err
		}
		if w.user != nil {
			continue
		}
		if err := os.Chmod(dir, 0o700); err != nil {
			return err
		}
	}
	return nil
}

// takeSlot creates the files that only the slot's active worker has, and a standby JVM lacks.
func (w *Worker) takeSlot(cmd Command) error {
	layout := w.l.cfg.Layout
	if err := errors.Join(w.giveDirs(cmd), os.MkdirAll(layout.WorkerUsers(), 0o755)); err != nil {
		return err
	}
	if err := w.user.Do(func() error { return markSlot(layout, cmd) }); err != nil {
		return err
	}
	return localstate.WriteFile(layout.WorkerUser(w.id), []byte(cmd.Topology.Owner), 0o644)
}

// markSlot is the part of takeSlot that lies in the worker's own directories.
func markSlot(layout localstate.Layout, cmd Command) error {
	id := cmd.WorkerID
	artifacts := layout.WorkerArtifacts(cmd.Topology.ID, cmd.Port)
	for _, dir := range []string{layout.WorkerPids(id), layout.WorkerHeartbeats(id)} {
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return err
		}
	}
	notes, err := logMetadata(cmd)
	if err != nil {
		return err
	}
	if err := localstate.WriteFile(filepath.Join(artifacts, "worker.yaml"), notes, 0o644); err != nil {
		return err
	}
	if cmd.Program == "" {
		// Log4j would give the log the mode that the umask allows, and a copy of it would keep that.
		log, err := os.OpenFile(filepath.Join(artifacts, logName), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err == nil {
			err = log.Close()
		}
		if err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	// The worker writes this file when it is up; until then it would name the process of the slot's last worker.
	if err := os.Remove(filepath.Join(artifacts, "worker.pid")); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// fillWorkerDir creates the contents of the worker's working directory.
func fillWorkerDir(layout localstate.Layout, cmd Command, artifacts string) error {
	id := cmd.WorkerID
	if err := os.MkdirAll(layout.WorkerTmp(id), 0o755); err != nil {
		return err
	}
	links := map[string]string{"artifacts": artifacts}
	for _, name := range append([]string{localstate.Resources}, cmd.Topology.Links...) {
		if err := localstate.CheckName("link", name); err != nil {
			return err
		}
		links[name] = filepath.Join(cmd.Topology.Dir, name)
	}
	for name, target := range links {
		if err := os.Symlink(target, filepath.Join(layout.Worker(id), name)); err != nil {
			return err
		}
	}
	return nil
}

// logMetadata is the content of worker.yaml, by which the log viewer decides who may read a worker's logs.
func logMetadata(cmd Command) ([]byte, error) {
	conf := cmd.Topology.Conf
	data := map[string]any{
		"worker-id":                  cmd.WorkerID,
		config.TopologySubmitterUser: cmd.Topology.Owner,
		config.LogsUsers:             union(conf, config.LogsUsers, config.TopologyUsers),
		config.LogsGroups:            union(conf, config.LogsGroups, config.TopologyGroups),
	}
	if timeout := conf.Int(config.TopologyWorkerTimeoutSecs, 0); timeout > 0 {
		data[config.TopologyWorkerTimeoutSecs] = max(timeout, cmd.Host.Conf.Int(config.SupervisorWorkerTimeoutSecs, 30))
	}
	text, err := yaml.Marshal(data)
	if err != nil {
		return nil, fmt.Errorf("worker.yaml: %w", err)
	}
	return text, nil
}

// union returns the sorted, distinct names under several keys. Unset users appear as null in a topology's conf.
func union(conf config.Conf, keys ...string) []string {
	names := []string{}
	for _, key := range keys {
		switch value := conf[key].(type) {
		case string:
			names = append(names, value)
		case []any:
			for _, element := range value {
				if element != nil {
					names = append(names, fmt.Sprint(element))
				}
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// useConfDirCopy gives workers a copy of the conf directory with a changed storm.yaml. Workers before Storm 2.6 need it because they do not take
// intervals as options, and Storm allows only one storm.yaml on a class path. Workers that run as other users always get a copy, without the
// daemons' secrets.
func useConfDirCopy(layout localstate.Layout, host *Host, otherUsers bool) error {
	if !otherUsers && (len(host.Intervals) == 0 || numbersByOption(host.StormVersion)) && !javaRefuses(host) {
		return nil
	}
	dir, err := confDirCopy(layout, host.ConfDir, host.StormConfFile, host.Intervals, otherUsers)
	if err != nil {
		return fmt.Errorf("copy %s for workers: %w", cmp.Or(host.StormConfFile, host.ConfDir), err)
	}
	host.ConfDir = dir
	if host.StormConfFile != "" {
		host.StormConfFile = filepath.Join(dir, stormYAML)
	}
	return nil
}

const stormYAML = "storm.yaml"

// confFile returns file if it is set, and otherwise the storm.yaml in dir. It returns "" if neither is set.
func confFile(dir, file string) string {
	if file != "" || dir == "" {
		return file
	}
	return filepath.Join(dir, stormYAML)
}

// javaRefuses reports whether the supervisor's conf file is one that a Java worker cannot read: it is in UTF-16, or it is the
// storm.conf.file and has only comments.
func javaRefuses(host *Host) bool {
	text, err := os.ReadFile(confFile(host.ConfDir, host.StormConfFile))
	if err != nil {
		return false
	}
	conf, err := config.ParseYAML(text)
	return err == nil && (isWide(text) || host.StormConfFile != "" && len(conf) == 0)
}

// isWide reports whether a YAML text is in UTF-16 or UTF-32, the only encodings in which it has zero bytes.
func isWide(text []byte) bool { return slices.Contains(text, 0) }

// confDirCopy mirrors the directory from. The storm.yaml of the copy is made from file, or from that of the directory if file is "".
func confDirCopy(layout localstate.Layout, from, file string, intervals map[string]int, otherUsers bool) (string, error) {
	to := filepath.Join(layout.Supervisor(), "worker-conf")
	if err := os.MkdirAll(to, 0o755); err != nil {
		return "", err
	}
	entries, err := os.ReadDir(from)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	for _, entry := range entries {
		if entry.Name() == stormYAML {
			continue
		}
		err := os.Symlink(filepath.Join(from, entry.Name()), filepath.Join(to, entry.Name()))
		if err != nil && !errors.Is(err, fs.ErrExist) {
			return "", err
		}
	}
	text, err := os.ReadFile(confFile(from, file))
	if err != nil && (file != "" || !errors.Is(err, fs.ErrNotExist)) {
		return "", err
	}
	mode, change := fs.FileMode(0o600), withIntervals // it may hold passwords, as the user's own file
	if otherUsers {
		mode, change = 0o644, forOtherUsers
	}
	text, err = change(text, intervals)
	if err != nil {
		return "", fmt.Errorf("%s: %w", stormYAML, err)
	}
	return to, localstate.WriteFile(filepath.Join(to, stormYAML), text, mode)
}

// forOtherUsers rewrites a storm.yaml for workers that run as other users. It adds the intervals, and drops the
// daemons' secrets and all comments.
func forOtherUsers(text []byte, intervals map[string]int) ([]byte, error) {
	conf, err := config.ParseYAML(text)
	if err != nil {
		return nil, err
	}
	conf = config.ForWorkers(conf)
	for key, secs := range intervals {
		conf[key] = secs
	}
	return yaml.Marshal(map[string]any(conf))
}

// withIntervals adds keys to a YAML mapping. It keeps the user's text unchanged if the result is still a valid mapping.
func withIntervals(text []byte, intervals map[string]int) ([]byte, error) {
	before, err := config.ParseYAML(text)
	if err != nil {
		return nil, err
	}
	extra, err := yaml.Marshal(intervals)
	if err != nil {
		return nil, err
	}
	added := append(append(slices.Clone(text), '\n'), extra...)
	if after, err := config.ParseYAML(added); !isWide(text) && err == nil && len(after) == len(before)+len(intervals) {
		return added, nil
	}
	if before == nil {
		before = config.Conf{}
	}
	for key, secs := range intervals {
		before[key] = secs
	}
	return yaml.Marshal(map[string]any(before))
}
