// SPDX-License-Identifier: Apache-2.0

//go:build live

package nimbus_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/runtimes/stormhome"
	"github.com/gust-stream/gust/nimbus/nimbustest"
)

func TestPluginsOnOlderStorm(t *testing.T) {
	for _, version := range []string{"2.4.0", "2.6.4"} {
		t.Run(version, func(t *testing.T) {
			libraries := filepath.Join(t.TempDir(), "storm")
			if _, err := stormhome.Install(t.Context(), stormhome.Request{Version: version, Dir: libraries}); err != nil {
				t.Fatal(err)
			}
			home := pluginHome(t, libraries)
			for name, test := range pluginCases() {
				t.Run(name, func(t *testing.T) { test(t, home) })
			}
		})
	}
}

func TestStuckPluginsAreRestarted(t *testing.T) {
	s := startPluginSite(t, pluginHome(t, ""), config.Merge(usersPlugins(), config.Conf{config.GustPluginsTimeoutSecs: int64(10)}))
	running := s.submit("running", nil)
	before := s.assignment(running)
	s.refused("validator-loops", "{}", "the validator did not answer within 10s")
	s.awaitReport("plugin-failed/host", cluster.PluginFailed, "the validator did not answer")

	s.submitAfterRestart("scheduler-loops")
	s.awaitReport("plugin-failed/scheduler", cluster.PluginFailed, "the scheduler did not answer")
	s.kill("scheduler-loops")
	s.assignment(s.submitAfterRestart("later"))
	if after := s.assignment(running); !after.Equals(before) {
		t.Errorf("the running topology has changed from %v to %v", before, after)
	}
	s.StopNimbus()
	s.awaitCall("notifier cleaned up")
}

// submitAfterRestart submits a topology as soon as the JVM runs again. A submit waits for that no longer than for an answer, which this test has shortened.
func (s *pluginSite) submitAfterRestart(name string) (id string) {
	s.t.Helper()
	nimbustest.Until(s.t, "the validator accepts "+name, func() bool {
		err := s.c.SubmitTopology(s.t.Context(), name, nimbustest.Upload(s.t, s.c), "{}", nimbustest.WordCount(1, 2, 1))
		if err != nil && !strings.Contains(err.Error(), "it is being restarted") {
			s.t.Fatalf("submit %s: %v", name, err)
		}
		return err == nil
	})
	summary, err := s.c.GetTopologySummaryByName(s.t.Context(), name)
	if err != nil {
		s.t.Fatal(err)
	}
	return summary.ID
}

func TestJavaSchedulerReplacesALostSupervisor(t *testing.T) {
	s := startPluginSite(t, pluginHome(t, ""), config.Conf{
		config.StormScheduler: "org.apache.storm.scheduler.IsolationScheduler", config.IsolationSchedulerMachines: map[string]any{"alone": int64(1)},
		config.GustNimbusDetectionTimeoutSecs: int64(5),
	})
	id := s.submit("alone", config.Conf{config.TopologyWorkers: int64(2)})
	lost := s.nodes(id)[0]
	s.sups[slices.IndexFunc(s.sups, func(v *nimbustest.Supervisor) bool { return v.ID == lost })].Stop()
	nimbustest.Until(t, "it runs on one other machine", func() bool {
		nodes := s.nodes(id)
		return len(nodes) == 1 && nodes[0] != lost
	})
}
