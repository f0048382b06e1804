// SPDX-License-Identifier: Apache-2.0

package nimbus_test

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus"
	"github.com/gust-stream/gust/nimbus/blobstore"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/storm"
)

// TestPlugins runs Java plug-ins in the real JVM. Its cases run one after the other, to limit the number of JVMs.
func TestPlugins(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	home := pluginHome(t, "")
	for name, test := range pluginCases() {
		t.Run(name, func(t *testing.T) { test(t, home) })
	}
}

func pluginCases() map[string]func(*testing.T, string) {
	return map[string]func(*testing.T, string){
		"UsersClasses": usersClasses, "Failures": failingPlugins, "Isolation": isolationScheduler, "Multitenant": multitenantScheduler,
		"Strategy": usersStrategy, "DefaultStrategy": defaultStrategy, "Missing": missingPlugin,
	}
}

func usersClasses(t *testing.T, home string) {
	t.Helper()
	s := startPluginSite(t, home, usersPlugins())
	s.awaitCall("scheduler prepared with a Integer")
	s.refused("words", `{"example.forbidden": 1}`, `example.forbidden is "verboten" – remove it`)

	// The validator chooses the supervisor, and raises the five executors to six.
	id := s.submit("words", nil)
	nimbustest.Until(t, "the small supervisor has it", func() bool { return s.sups[0].Executors(id) == 6 })
	s.awaitStatus(id, "placed on sup-1")
	s.awaitCall("cluster {port=2003} [[supervisors = 3], [topologies = 1], [slotsTotal = 12], [slotsUsed = 1], [slotsFree = 11], " +
		"[executorsTotal = 6], [tasksTotal = 6]]")
	s.awaitCall("supervisor sup-2 127.0.0.2 [[slotsTotal = 4], [slotsUsed = 0], [totalMem = 4096.0], [totalCpu = 400.0], " +
		"[usedMem = 0.0], [usedCpu = 0.0]]")

	rebalance := func(overrides string) error {
		return s.c.Rebalance(t.Context(), "words", &storm.RebalanceOptions{WaitSecs: new(int32(0)), TopologyConfOverrides: &overrides})
	}
	if err := rebalance(`{"example.forbidden": 1}`); err == nil || !strings.Contains(err.Error(), "verboten") {
		t.Errorf("a rebalance with a forbidden key returns %v", err)
	}
	if err := errors.Join(s.c.Deactivate(t.Context(), "words"), s.c.Activate(t.Context(), "words"), rebalance(`{"example.supervisor": "large"}`)); err != nil {
		t.Fatal(err)
	}
	nimbustest.Until(t, "the large supervisor has it", func() bool { return s.sups[1].Executors(id) == 6 })
	s.kill("words")
	nimbustest.Until(t, "the notifier has all actions in order", func() bool {
		calls, _ := os.ReadFile(s.calls)
		var actions []string
		for line := range strings.Lines(string(calls)) {
			if action, ok := strings.CutPrefix(line, "notified words "); ok {
				actions = append(actions, strings.TrimSpace(action))
			}
		}
		return strings.Join(actions, " ") == "activate submitTopology deactivate activate rebalance killTopology"
	})
}

func failingPlugins(t *testing.T, home string) {
	t.Helper()
	s := startPluginSite(t, home, config.Merge(usersPlugins(), config.Conf{config.NimbusThriftThreads: int64(2)}))
	running := s.submit("running", nil)
	before := s.assignment(running)

	s.refused("validator-throws", "{}", "could not check it: class example.Plugins$Validator (nimbus.topology.validator) failed in validate")
	s.awaitReport("plugin-failed/validator", cluster.PluginFailed, "the validator gives up")
	s.refused("validator-exits", "{}", "could not check it: the JVM ended (exit status 3)")
	s.awaitReport("plugin-failed/host", cluster.PluginFailed, "exit status 3")

	impossible := s.submit("impossible", nil)
	s.awaitReport("assignment-refused/"+impossible, cluster.AssignmentRefused, "no supervisor offers slot sup-1:1")
	s.awaitStatus(impossible, "Not scheduled: the scheduler's assignment is impossible")
	s.assignment(s.submit("notifier-throws", nil)) // The refusal concerns only its own topology.
	s.awaitReport("plugin-failed/notifier", cluster.PluginFailed, "the notifier gives up")
	if a, err := s.State.Assignment(t.Context(), impossible); a != nil || err != nil {
		t.Errorf("the impossible assignment is stored as %v, %v", a, err)
	}
	s.kill("impossible")

	s.submit("scheduler-throws", nil)
	s.awaitReport("plugin-failed/scheduler", cluster.PluginFailed, "the scheduler gives up")
	s.kill("scheduler-throws")
	nimbustest.Until(t, "the scheduler's problems are gone", func() bool {
		return !s.hasProblem("plugin-failed/scheduler", "") && !s.hasProblem("assignment-refused", "")
	})

	// The scheduler hangs, and more submits than Thrift has workers wait for a validator that hangs too.
	s.submit("scheduler-loops", nil)
	s.awaitCall("scheduler loops")
	var submits sync.WaitGroup
	defer submits.Wait()
	defer s.StopNimbus()
	for i := range 4 {
		c := s.Client(t)
		jar := nimbustest.Upload(t, c)
		submits.Go(func() {
			if c.SubmitTopology(t.Context(), fmt.Sprint("validator-loops-", i), jar, "{}", nimbustest.WordCount(1, 1, 1)) == nil {
				t.Error("a submit was accepted without the validator's answer")
			}
		})
	}
	s.awaitCall("validator loops")
	s.kill("scheduler-loops")
	if after := s.assignment(running); !after.Equals(before) {
		t.Errorf("the running topology has changed from %v to %v", before, after)
	}
}

func isolationScheduler(t *testing.T, home string) {
	t.Helper()
	s := startPluginSite(t, home, config.Conf{
		config.StormScheduler: "org.apache.storm.scheduler.IsolationScheduler", config.IsolationSchedulerMachines: map[string]any{"alone": int64(2)},
	})
	other := s.submit("other", config.Conf{config.TopologyWorkers: int64(3)})
	if nodes := s.nodes(other); len(nodes) != 3 {
		t.Errorf("the first topology runs on %v", nodes)
	}
	alone := s.nodes(s.submit("alone", config.Conf{config.TopologyWorkers: int64(4)}))
	if len(alone) != 2 {
		t.Errorf("the isolated topology runs on %v", alone)
	}
	nimbustest.Until(t, "the other topology has left those machines", func() bool {
		nodes := s.nodes(other)
		return len(nodes) == 1 && !slices.Contains(alone, nodes[0])
	})
}

func multitenantScheduler(t *testing.T, home string) {
	t.Helper()
	me, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	pools := fmt.Appendf(nil, "multitenant.scheduler.user.pools:\n  %s: 2\n", me.Username)
	if err := os.WriteFile(filepath.Join(home, "conf", "multitenant-scheduler.yaml"), pools, 0o600); err != nil {
		t.Fatal(err)
	}
	s := startPluginSite(t, home, config.Conf{config.StormScheduler: "org.apache.storm.scheduler.multitenant.MultitenantScheduler"})
	id := s.submit("alone", config.Conf{config.TopologyWorkers: int64(2), config.TopologyIsolateMachines: int64(2)})
	s.awaitStatus(id, "Scheduled Isolated on 2 Nodes")
	if nodes := s.nodes(id); len(nodes) != 2 {
		t.Errorf("the isolated topology runs on %v", nodes)
	}
	s.awaitStatus(s.submit("other", nil), "Max Nodes(2) for this user would be exceeded")
	if owners, err := s.c.GetOwnerResourceSummaries(t.Context(), me.Username); err != nil || owners[0].GetIsolatedNodeGuarantee() != 2 {
		t.Errorf("the owner's summary is %v, %v", owners, err)
	}
}

func defaultStrategy(t *testing.T, home string) {
	t.Helper()
	s := startPluginSite(t, home, config.Conf{
		config.StormScheduler: "org.apache.storm.scheduler.resource.ResourceAwareScheduler", config.TopologySchedulerStrategy: "example.Plugins$Strategy",
	})
	s.assignment(s.submit("plain", nil))
	s.awaitCall("strategy places plain")
}

func usersStrategy(t *testing.T, home string) {
	t.Helper()
	const stock = "org.apache.storm.scheduler.resource.strategies.scheduling.DefaultResourceAwareStrategy"
	s := startPluginSite(t, home, config.Conf{
		config.StormScheduler: "org.apache.storm.scheduler.resource.ResourceAwareScheduler", config.StormNetworkTopographyPlugin: "example.Plugins$Racks",
		config.NimbusSchedulerStrategyClassWhitelist: []any{"example.Plugins$Strategy", stock},
	})
	// gust's own scheduler begins with the rack that has the most resources. Without racks it would choose sup-1.
	if nodes := s.nodes(s.submit("plain", nil)); slices.Contains(nodes, "sup-1") {
		t.Errorf("the topology runs on %v, and so in the small rack", nodes)
	}
	s.refused("other", `{"topology.scheduler.strategy": "example.Plugins$Notifier"}`, config.NimbusSchedulerStrategyClassWhitelist)
	s.refused("short", `{"topology.scheduler.strategy": "DefaultResourceAwareStrategy"}`, "use the full class name, "+stock)
	own := config.Conf{config.TopologySchedulerStrategy: "example.Plugins$Strategy"}
	id := s.submit("custom", own)
	s.assignment(id)
	s.awaitCall("strategy places custom")
	s.awaitStatus(id, "Fully Scheduled")
	if err := s.c.Rebalance(t.Context(), "custom", &storm.RebalanceOptions{WaitSecs: new(int32(0)), NumExecutors: map[string]int32{"split": 1}}); err != nil {
		t.Fatal(err)
	}
	nimbustest.Until(t, "the strategy has placed the rebalanced topology", func() bool {
		executors := slices.Collect(maps.Keys(s.assignment(id).ExecutorNodePort))
		return slices.ContainsFunc(executors, func(e storm.ExecutorID) bool { return e[0] < e[1] }) // It has both tasks of split.
	})

	// A strategy that hangs does not hold up the topologies that gust schedules itself.
	s.submit("strategy-loops", own)
	s.awaitCall("strategy loops")
	s.assignment(s.submit("later", nil))
}

func missingPlugin(t *testing.T, home string) {
	t.Helper()
	site := nimbustest.Start(t, nimbustest.Options{})
	site.StopNimbus()
	for class, want := range map[string]string{
		"example.Absent":           "class example.Absent (nimbus.topology.validator) was not found; put its JAR into " + home + "/extlib-daemon",
		"example.Plugins$Notifier": "does not implement org.apache.storm.nimbus.ITopologyValidator",
	} {
		conf := config.Merge(site.Conf, config.Conf{config.NimbusTopologyValidator: class, config.NimbusThriftPort: int64(0)})
		cfg, err := nimbus.ConfigFrom(conf, home, config.TableVersion, nimbustest.Host)
		if err != nil {
			t.Fatal(err)
		}
		err = nimbus.New(cfg, nimbus.Deps{Cluster: site.State, Blobs: blobstore.New(t.TempDir(), site.Log), Log: site.Log}).Run(t.Context())
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("with %s, Run returns %v", class, err)
		}
	}
}

// Release 0.1.0 ignored the notifier's key, and needed neither Java nor a Storm home.
func TestNimbusStartsWithoutAnOptionalPlugin(t *testing.T) {
	t.Parallel()
	s := startPluginSite(t, t.TempDir(), config.Conf{config.NimbusTopologyActionNotifierPluginClass: "example.Absent"})
	s.assignment(s.submit("words", nil))
	s.awaitReport("plugin-failed/host", cluster.PluginFailed, "Storm home")
}
