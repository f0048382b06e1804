// SPDX-License-Identifier: Apache-2.0

//go:build live

package supervisor

import (
	"archive/zip"
	"bytes"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
)

// A Java worker looks for its components' commands on its own PATH. That must also hold for the successor of an adopted worker.
func TestJavaWorkersGetThePythonEnvironment(t *testing.T) {
	t.Parallel()
	s := newSite(t, 1, nil)
	s.Nimbus.submit("t-1-1", map[string]any{config.GustPythonDependencies: "needs.txt"})
	var jar bytes.Buffer
	z := zip.NewWriter(&jar)
	w, err := z.Create("resources/needs.txt")
	s.ok(err)
	_, err = io.WriteString(w, "--no-index\npip\n")
	s.ok(err)
	s.ok(z.Close())
	s.Nimbus.mu.Lock()
	s.Nimbus.put("t-1-1-stormjar.jar", jar.Bytes())
	s.Nimbus.mu.Unlock()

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
