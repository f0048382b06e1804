// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file decides whether a slot gets a Java worker or a Go worker, and what the Go worker's program is.

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/sys/platform"
	"github.com/gust-stream/gust/localstate"
	"github.com/gust-stream/gust/supervisor/localizer"
	"github.com/gust-stream/gust/thrift/storm"
	topo "github.com/gust-stream/gust/topology"
)

// onGo is the value of a component in gust.topology.engines.
const onGo = "go"

// program returns the executable of the assignment's Go worker, or "" for a Java worker. Nimbus chooses an engine for
// each component and never mixes engines in a slot, so a mixed assignment is an error.
func (c Config) program(t *localizer.Topology, a *storm.LocalAssignment) (string, error) {
	engines := t.Conf.Map(config.GustTopologyEngines)
	if len(engines) == 0 {
		return "", nil
	}
	tasks, err := tasksOf(t)
	if err != nil {
		return "", fmt.Errorf("engine of topology %s: %w", t.ID, err)
	}
	var java, golang string
	for _, e := range a.Executors {
		if e.TaskStart < 1 || int(e.TaskStart) > len(tasks) {
			return "", fmt.Errorf("engine of topology %s: its assignment names task %d of %d", t.ID, e.TaskStart, len(tasks))
		}
		component := tasks[e.TaskStart-1]
		if engines[component] == onGo {
			golang = component
		} else {
			java = component
		}
	}
	switch {
	case golang == "":
		return "", nil
	case java != "":
		return "", fmt.Errorf("a worker of topology %s would need two engines: %s runs on Java, %s on Go", t.ID, java, golang)
	}
	return c.goProgram(t)
}

// runsOnGoOnly reports whether a topology has no Java worker.
func runsOnGoOnly(t *localizer.Topology) bool {
	engines := t.Conf.Map(config.GustTopologyEngines)
	tasks, err := tasksOf(t)
	return err == nil && !slices.ContainsFunc(tasks, func(component string) bool { return engines[component] != onGo })
}

// goProgram returns the topology's own executable if it has one, and Config.GoWorker otherwise.
func (c Config) goProgram(t *localizer.Topology) (string, error) {
	name := t.Conf.String(config.GustTopologyGoBinary, "")
	if name == "" {
		return c.GoWorker, nil
	}
	if !filepath.IsLocal(name) {
		return "", fmt.Errorf("%s of topology %s: %q leads out of its resources", config.GustTopologyGoBinary, t.ID, name)
	}
	dir := filepath.Join(t.Dir, localstate.Resources)
	if err := makeExecutable(dir, name); err != nil {
		return "", fmt.Errorf("%s of topology %s: %w", config.GustTopologyGoBinary, t.ID, err)
	}
	return filepath.Join(dir, name), nil
}

// wrongSystem explains why the kernel has refused to run a topology's program, if it was built for another system.
func wrongSystem(program string, refusal error) error {
	system := platform.SystemOf(program)
	if system == "" || system == platform.ThisSystem() {
		return refusal
	}
	return fmt.Errorf("the topology's program was built for %s, but this machine is %s; set GOOS and GOARCH and submit it again: %w",
		system, platform.ThisSystem(), refusal)
}

// makeExecutable sets the executable bits of a file below dir, because not every tool that packs a JAR keeps them. A link that
// leads out of dir is an error, since an earlier worker may have planted it.
func makeExecutable(dir, name string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }() // nothing is buffered
	info, err := root.Stat(name)
	switch {
	case err != nil:
		return err
	case !info.Mode().IsRegular():
		return fmt.Errorf("%s is not a regular file", name)
	case info.Mode()&0o111 == 0:
		return root.Chmod(name, 0o755)
	}
	return nil
}

// tasksOf reads which component each task of a topology belongs to.
func tasksOf(t *localizer.Topology) (topo.Tasks, error) {
	user, err := localstate.ReadCode(context.Background(), t.Dir)
	if err != nil {
		return nil, err
	}
	system, err := topo.System(t.Conf, user)
	if err != nil {
		return nil, err
	}
	return topo.TasksOf(system)
}
