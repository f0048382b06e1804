// SPDX-License-Identifier: Apache-2.0

package container

// This file keeps a standby JVM's files apart from those of the running worker.

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/gust-stream/gust/internal/disk/atomicfile"
	"github.com/gust-stream/gust/localstate"
)

// standbyPrefix begins the name of the directory that a standby JVM has for artifacts.
const standbyPrefix = ".twin-"

// standbyArtifacts returns the artifacts directory of a standby JVM. It needs its own because it opens some files, such as
// the GC log, before any class is loaded. The directory is inside the slot's, so that the files can be moved there.
func standbyArtifacts(layout localstate.Layout, cmd Command) string {
	return filepath.Join(layout.WorkerArtifacts(cmd.Topology.ID, cmd.Port), standbyPrefix+cmd.WorkerID)
}

func (t *StandbyJVM) fillWorkerDir() error {
	artifacts := standbyArtifacts(t.l.cfg.Layout, t.cmd)
	if err := os.MkdirAll(artifacts, 0o755); err != nil {
		return err
	}
	return fillWorkerDir(t.l.cfg.Layout, t.cmd, artifacts)
}

// takeArtifacts moves the standby JVM's files into the slot's artifacts directory, and points its link there. An existing
// file of the same name is kept as <name>.old.
func (t *StandbyJVM) takeArtifacts() error {
	layout := t.l.cfg.Layout
	from, to := standbyArtifacts(layout, t.cmd), layout.WorkerArtifacts(t.cmd.Topology.ID, t.cmd.Port)
	link := filepath.Join(layout.Worker(t.w.id), "artifacts")
	fresh := localstate.TempName(layout.Worker(t.w.id), "artifacts")
	// The link changes first, so that files that the JVM opens from now on are in the right place.
	if err := atomicfile.Symlink(link, fresh, to); err != nil {
		return err
	}
	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		target := filepath.Join(to, entry.Name())
		if err := os.Rename(target, target+".old"); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if err := os.Rename(filepath.Join(from, entry.Name()), target); err != nil {
			return err
		}
	}
	return os.Remove(from)
}

// removeStandbyArtifacts removes the directory of a standby JVM that was never released.
func (w *Worker) removeStandbyArtifacts() error {
	target, err := os.Readlink(filepath.Join(w.l.cfg.Layout.Worker(w.id), "artifacts"))
	if err != nil || filepath.Base(target) != standbyPrefix+w.id {
		return nil //nolint:nilerr // a worker's directory may lack the link
	}
	// The worker controls the link's target, and os.RemoveAll would block if the parent directory were replaced by a
	// pipe.
	above, err := os.OpenRoot(filepath.Dir(target) + "/.")
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return errors.Join(above.RemoveAll(filepath.Base(target)), above.Close())
}

// standbyObstacle returns an error if the worker's JVM options rule out a standby JVM. Before any class of ours runs, such a
// JVM would take a resource that only one process can have, or touch files of the running worker.
func (c Command) standbyObstacle(environ []string) error {
	options := c.jvmOptions(c.memory())
	for _, entry := range mergeEnv(environ, c.environment()) {
		if name, value, _ := strings.Cut(entry, "="); name == "JAVA_TOOL_OPTIONS" || name == "JDK_JAVA_OPTIONS" || name == "_JAVA_OPTIONS" {
			options = append(options, strings.Fields(value)...)
		}
	}
	for _, option := range options {
		if !c.usableByTwoJVMs(option) {
			return fmt.Errorf("two JVMs of a slot cannot both have the option %s", option)
		}
	}
	return nil
}

// usableByTwoJVMs reports whether two JVMs of a slot can use an option at the same time. Relative paths are safe, because each
// JVM has its own working directory.
func (c Command) usableByTwoJVMs(option string) bool {
	for _, prefix := range []string{
		"-agentlib:", "-agentpath:", "-javaagent:", "-Xrunjdwp", "-Dcom.sun.management.jmxremote.port", "-Dcom.sun.management.jmxremote.rmi.port",
		"-XX:+AlwaysPreTouch", "-XX:+UseLargePages",
	} {
		if strings.HasPrefix(option, prefix) {
			return false
		}
	}
	logs := strings.HasPrefix(option, "-Xlog") || strings.HasPrefix(option, "-XX:LogFile=")
	absolute := strings.Contains(option, ":/") || strings.Contains(option, "=/") || strings.Contains(option, `"/`)
	own := strings.Contains(option, "%p") || strings.Contains(option, "%t") || strings.Contains(option, c.WorkerID)
	return !logs || !absolute || own
}

// stamp holds the file attributes by which a change is detected.
type stamp struct {
	path string
	file uint64
	size int64
	time int64
}

// stamps returns stamps of the files that a JVM reads at startup, apart from the topology's blobs, which the slot
// tracks.
func stamps(host Host) []stamp {
	var list []stamp
	for _, path := range append(host.libs(), filepath.Join(host.ConfDir, "storm.yaml"), host.StormConfFile, filepath.Join(host.StormHome, "extlib")) {
		s := stamp{path: path}
		if info, err := os.Stat(path); err == nil {
			s.size, s.time = info.Size(), info.ModTime().UnixNano()
			if raw, ok := info.Sys().(*syscall.Stat_t); ok {
				s.file = raw.Ino
			}
		}
		list = append(list, s)
	}
	return list
}

func sameStamps(before, now []stamp) error {
	for i := range before {
		if before[i] != now[i] {
			return fmt.Errorf("%s has changed since it was prepared", before[i].path)
		}
	}
	return nil
}
