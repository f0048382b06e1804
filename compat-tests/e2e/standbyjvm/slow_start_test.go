// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file restarts a worker whose start takes longer than nimbus.task.timeout.secs, as a JVM's does on busy processors.

package standbyjvm

import (
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestAWorkerThatRestartsSlowlyIsNotMoved(t *testing.T) {
	const slowness = 14 * time.Second
	site := gustcluster.Prepare(t, gustcluster.Options{
		Dir: t.TempDir(), Supervisors: map[string]string{"one": "localhost", "two": "127.0.0.2"}, Slots: 1,
		More: []string{"nimbus.task.timeout.secs: 8", "nimbus.task.launch.secs: 40", "nimbus.monitor.freq.secs: 1"},
	})
	t.Cleanup(func() { testbed.Must(t, site.Stop()) })
	testbed.Must(t, site.Start(t.Context()))
	r := &rig{Site: site, t: t, out: filepath.Join(site.Dir, "out")}
	_, err := harness.Submit(t.Context(), site.Dir, harness.Submission{Main: "org.gust.compat.Bench", Args: []string{"bench", r.out, "topology.workers=1"}})
	testbed.Must(t, err)
	submitted := time.Now()
	first := r.worker()
	r.await("the end of the launch grace", func() (bool, error) { return time.Since(submitted) > 40*time.Second, nil })

	testbed.Must(t, syscall.Kill(first, syscall.SIGKILL))
	second := 0
	testbed.Poll{Limit: patience, Every: 10 * time.Millisecond}.Check(t, "the next JVM", func() (bool, error) {
		pids, err := r.JavaWorkers()
		if len(pids) == 1 && pids[0] != first {
			second = pids[0]
		}
		return second != 0, err
	})
	testbed.Must(t, syscall.Kill(second, syscall.SIGSTOP))
	frozen := time.Now()
	r.await("the start to drag on", func() (bool, error) { return time.Since(frozen) > slowness, nil })
	testbed.Must(t, syscall.Kill(second, syscall.SIGCONT))
	if acking := r.workerOtherThan(first); acking != second {
		t.Errorf("process %d acks, want the restarted worker %d", acking, second)
	}
}
