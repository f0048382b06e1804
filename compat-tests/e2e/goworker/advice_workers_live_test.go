// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file follows the advice for workers that lack memory, Java or the right release of Storm.

package goworker

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/format/stormversion"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/monitor"
)

func TestRepairOfAWorkerThatItsControlGroupKills(t *testing.T) {
	for kind, requests := range memoryRequests(200) {
		t.Run(kind, func(t *testing.T) {
			_, lines := limitedConf(t)
			a := newAilingWithoutJava(t, lines...)
			a.expect(true, "", a.pythonSubmitter()("greedy", requests...)...)
			a.follow("restart", "storm rebalance")
			a.awaitRepair("keeps restarting")
		})
	}
}

func TestABoltWithASnapshotIsRebalancedInstead(t *testing.T) {
	jar, err := harness.Jar()
	testbed.Must(t, err)
	a := newAiling(t)
	submit := func(tasks string) []string {
		args := []string{"storm", "jar", "-c", "gust.topology.update=true", "-c", `gust.state.fields={"sink":["origin"]}`, jar, "org.gust.compat.Faulty", name, a.out}
		return append(append(args, trialConf("none", "")...), "topology.tasks="+tasks)
	}
	a.expect(true, "", submit("2")...)
	a.awaitRepair("CRITICAL")
	a.expectRefusal("change its executors or workers with storm rebalance", submit("3")...)
	a.expect(true, "", "storm", "rebalance", name, "-w", "0", "-e", "sink=2")
	a.awaitFlow("two executors", func(f *monitor.Flow) bool { return f.Components[1].Executors == 2 && f.Acked > 0 })
}

// withoutHome returns a copy of gust, and the command under which that finds only the Storm homes that it has made itself.
func withoutHome(t *testing.T) (binary string, under []string) {
	t.Helper()
	testbed.NeedProgram(t, "mvn", "make setup")
	dir := t.TempDir()
	binary = filepath.Join(dir, "bin", "gust")
	testbed.Must(t, exec.CommandContext(t.Context(), "install", "-D", testbed.Gust(t), binary).Run())
	return binary, []string{"env", "STORM_HOME=", "XDG_DATA_HOME=" + dir}
}

// expectUnder is expect for the results of withoutHome.
func (a *ailing) expectUnder(binary string, under []string, succeeds bool, want string, args ...string) {
	a.t.Helper()
	argv := slices.Concat(under, []string{"STORM_CONF_DIR=" + a.site.ClientConf(), binary}, args)
	out, err := exec.CommandContext(a.t.Context(), argv[0], argv[1:]...).CombinedOutput()
	if (err == nil) != succeeds || !strings.Contains(string(out), want) {
		a.t.Fatalf("gust %v: %v, and no %q in:\n%s", args, err, want, out)
	}
}

func TestRepairOfASupervisorWithoutAStormHome(t *testing.T) {
	jar, err := harness.Jar()
	testbed.Must(t, err)
	a := newAiling(t)
	binary, under := withoutHome(t)
	a.site.Binary = binary
	a.site.Under = map[string][]string{"two": under}
	a.addRoomySupervisor()
	for _, topology := range []string{name, "second"} {
		a.expect(true, "", append([]string{"storm", "jar", jar, "org.gust.compat.Faulty", topology, a.out}, trialConf("none", "")...)...)
	}
	a.advised("second: no slot for", "run gust storm-home there, and restart")
	move := []string{"move", name, "sink", "--to", "127.0.0.1"}
	a.expect(false, "run gust storm-home there, and restart", move...)

	a.expectUnder(binary, under, true, "", "storm-home")
	a.site.Daemon("two").Stop()
	testbed.Must(t, a.site.StartDaemon(t.Context(), "two"))
	a.awaitRepair("no slot for")
	a.expect(true, "", "storm", "kill", "second", "-w", "0")
	a.awaitSuccess(move...)
	a.awaitFlow("acks on that supervisor", func(f *monitor.Flow) bool { return len(f.Slots) == 1 && f.Slots[0].Host == "127.0.0.1" && f.Acked > 0 })
}

// homeClaiming returns a copy of the home of Storm 2 whose client gives Nimbus another version.
func homeClaiming(t *testing.T, version string) string {
	t.Helper()
	home := testbed.Storm2Home(t)
	dir := t.TempDir()
	testbed.Must(t, os.CopyFS(filepath.Join(dir, "lib-worker"), os.DirFS(filepath.Join(home, "lib-worker"))))
	const info = "storm-client-version-info.properties"
	testbed.Must(t, os.WriteFile(filepath.Join(dir, info), []byte("version="+version+"\n"), 0o600))
	client := filepath.Join(dir, "lib-worker", "storm-client-"+testbed.Storm2+".jar")
	testbed.Must(t, exec.CommandContext(t.Context(), "jar", "-uf", client, "-C", dir, info).Run())
	return dir
}

func TestATridentJarIsSubmittedWithTheAdvisedRelease(t *testing.T) {
	testbed.UseStorm2(t) // Trident's graph has changed within Storm 2.8.
	jar, err := harness.Jar()
	testbed.Must(t, err)
	a := newAiling(t)
	binary, under := withoutHome(t)
	submit := []string{"storm", "jar", jar, "org.gust.compat.TridentWordCount", name, a.out, "compat.rows=1000000", "topology.workers=1", "topology.stats.sample.rate=1"}
	newer := append(slices.Clone(under), "STORM_HOME="+homeClaiming(t, stormversion.GraphRelease))
	a.expectUnder(binary, newer, false, "with Storm "+testbed.Storm2+" (see gust storm-home)", submit...)
	a.expectUnder(binary, under, true, "", "storm-home", testbed.Storm2, "--workers-only")
	a.expectUnder(binary, under, true, "", submit...)
	a.awaitRepair("CRITICAL")
}
