// SPDX-License-Identifier: Apache-2.0

//go:build live

package supervisor

import (
	"archive/zip"
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/storm"
)

// submitPython submits a topology with dependencies that need no index.
func (s *site) submitPython(id string, conf map[string]any) {
	s.t.Helper()
	s.Nimbus.submit(id, config.Merge(conf, config.Conf{config.GustPythonDependencies: "needs.txt"}))
	var jar bytes.Buffer
	z := zip.NewWriter(&jar)
	w, err := z.Create("resources/needs.txt")
	s.ok(err)
	_, err = io.WriteString(w, "--no-index\npip\n")
	s.ok(err)
	s.ok(z.Close())
	s.Nimbus.mu.Lock()
	s.Nimbus.put(id+"-stormjar.jar", jar.Bytes())
	s.Nimbus.mu.Unlock()
}

// A Java worker looks for its components' commands on its own PATH. That must also hold for the successor of an adopted worker.
func TestJavaWorkersGetThePythonEnvironment(t *testing.T) {
	t.Parallel()
	s := newSite(t, 1, nil)
	s.submitPython("t-1-1", nil)
	sup, stop := s.start(nil)
	s.assign(sup.ID(), "t-1-1", s.plan.Ports[0])
	worker := func(not ...int) int {
		_, pid := s.oneWorker(true, not...)
		env, err := sup.cfg.pythonCache().Of("t-1-1")
		s.ok(err)
		environ, err := os.ReadFile("/proc/" + pidText(pid) + "/environ")
		s.ok(err)
		if !strings.Contains("\x00"+string(environ), "\x00PATH="+env+"/bin:/") {
			t.Errorf("%s does not begin the worker's PATH", env)
		}
		return pid
	}
	first := worker()
	stop()
	s.start(nil)
	process, err := os.FindProcess(first)
	s.ok(err)
	s.ok(process.Kill())
	worker(first)
}

func TestAnInstallationRunsWithinLimits(t *testing.T) {
	t.Parallel()
	s, sup, _ := limitedSite(t, map[string]any{config.StormCgroupMemoryEnforcementEnable: true})
	_, pid := s.oneWorker(true)
	parent := filepath.Dir(groupOf(t, pid, "memory"))
	greedy := filepath.Join(t.TempDir(), "python")
	s.ok(testbed.WriteProgram(greedy, []byte("#!/bin/sh\nexec python3 -c 'n = 1500 << 20; b\"x\" * n; exit(1)'\n")))
	s.submitPython("greedy-2-1", map[string]any{config.GustPythonInterpreter: greedy})
	worker := &storm.LocalAssignment{TopologyID: "greedy-2-1", Owner: new("somebody")}
	next := update.Preparation{Topology: worker.TopologyID, Workers: map[int]*storm.LocalAssignment{s.plan.Ports[0]: worker}}
	var answer update.Readiness
	s.until("the installation to fail", func() bool {
		answer, _ = sup.prepareUpdate(t.Context(), next) // It is asked again.
		return answer.Obstacle != ""
	})
	if !strings.Contains(answer.Obstacle, "the installation lost a process to the kernel's out-of-memory killer") {
		t.Errorf("the obstacle is: %s", answer.Obstacle)
	}
	_, err := sup.prepareUpdate(t.Context(), update.Preparation{Topology: next.Topology})
	s.ok(err)
	s.until("its group to be removed", func() bool {
		left, _ := filepath.Glob(parent + "/python-*") // The pattern is valid.
		return len(left) == 0
	})
}
