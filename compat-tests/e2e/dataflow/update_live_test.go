// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file updates a job in place, and drains the machines under it.

package dataflow

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"testing"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/compat-tests/e2e/dataflow/rig"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi/replica"
)

func TestUpdatesInPlaceStayExact(t *testing.T) {
	j := submit(t, threeMachines(t, false), "sums", "with-extra")
	j.awaitLabel("extra", true)
	update := func(variant string, args ...string) error {
		return j.submit(variant, append([]string{"--update", "-c", "gust.update.healthy.secs=1"}, args...)...)
	}
	expectRefusal(t, update(""), `operator "extra" has state and is missing`)
	expectRefusal(t, update("retyped-extra"), `the state of operator "extra" has the type`)
	j.progress()

	j.Must(update("with-extra", "-c", "topology.workers=3"))
	j.progress()
	j.Must(update("with-extra", "--no-wait"))
	j.Must(j.Site.Kill(gustcluster.Nimbus))
	j.Must(j.StartDaemon(t.Context(), gustcluster.Nimbus))
	j.Await("the new leader to finish the update", func() bool { return update("with-extra", "--dry-run") == nil })
	j.progress()
	j.Must(update("", "--remove", "extra"))
	j.awaitLabel("extra", false)
	j.awaitLabel("short", true)
	j.progress()
	j.expectExact()
}

// TestUpdatesRescaleAndRenameOperators has the conversion of the state fail once, and loses the leader and then all supervisors during others.
func TestUpdatesRescaleAndRenameOperators(t *testing.T) {
	j := submit(t, threeMachines(t, false), "sums", "with-extra")
	j.awaitLabel("extra", true)
	update := func(variant string, args ...string) error {
		return j.submit(variant, append([]string{"--update", "-c", "gust.update.healthy.secs=1"}, args...)...)
	}
	expectGroups := func(operator string, groups int32) {
		t.Helper()
		j.Await("the update to end", func() bool { return update("with-extra", "--dry-run", "--remove", "other") == nil })
		j.progress()
		records, _, err := j.States().Records(t.Context())
		j.Must(err)
		if !slices.ContainsFunc(records, func(r statestore.Record) bool { return r.Def.Component == operator && r.Def.Tasks == groups }) {
			t.Fatalf("%s has no state of %d key groups", operator, groups)
		}
	}
	// hold begins an update, and returns when the program is stopped in the midst of its conversion.
	hold := func(variant string) {
		pid := 0
		j.Must(os.WriteFile(filepath.Join(j.dir, holdFile), nil, 0o600))
		j.Must(update(variant, "--no-wait"))
		j.Await("the conversion", func() bool {
			held, _ := filepath.Glob(filepath.Join(j.dir, holdFile+".*")) // the pattern is valid
			if len(held) > 0 {
				pid, _ = strconv.Atoi(filepath.Ext(held[0])[1:]) // the program has written it
				j.Must(os.Remove(held[0]))
			}
			return pid > 0
		})
		t.Cleanup(func() { _ = syscall.Kill(pid, syscall.SIGCONT) }) // It ends when it finds its pipes closed.
	}

	j.Must(os.WriteFile(filepath.Join(j.dir, refuseFile), nil, 0o600))
	expectRefusal(t, update("more-groups"), "this program divides nothing")
	j.Must(os.Remove(filepath.Join(j.dir, refuseFile)))
	expectGroups("long", 4)

	hold("more-groups")
	j.Must(j.Site.Kill(gustcluster.Nimbus))
	j.Must(j.StartDaemon(t.Context(), gustcluster.Nimbus))
	expectGroups("long", 5)

	hold("with-extra")
	for _, name := range []string{"one", "two", "three"} {
		j.Must(j.Site.Kill(name))
		j.Must(j.StartDaemon(t.Context(), name))
	}
	expectGroups("long", 4)

	j.Must(update("renamed-extra", "--rename", "extra=other"))
	expectGroups("other", 4)
	j.expectExact()
}

func TestAJobRegainsItsWorkersWhenAMachineReturns(t *testing.T) {
	c := rig.Start(t, rig.Options{Supervisors: []string{"one", "two", "three"}, More: []string{
		"nimbus.monitor.freq.secs: 1", "nimbus.even.rebalance.idle.supervisor.min.stable.rounds: 0",
	}})
	j := submit(t, c, "sums", "", "-c", "topology.workers=5")
	j.AwaitReplicas()
	awaitWorkers := func(n int) {
		j.Await(fmt.Sprint(n, " workers"), func() bool { return len(j.WorkersNamed(j.name)) == n })
		j.progress()
	}
	awaitWorkers(5)
	j.Lose("two")
	awaitWorkers(4)
	j.Must(j.StartDaemon(t.Context(), "two"))
	awaitWorkers(5)
	j.expectExact()
}

// TestEachMachineIsDrainedAndRebooted also loses the leader during the first drain.
func TestEachMachineIsDrainedAndRebooted(t *testing.T) {
	hosts := []string{"127.0.0.2", "127.0.0.3", "127.0.0.4"}
	j := submit(t, rig.Start(t, rig.Options{Supervisors: hosts}), "sums", "")
	j.AwaitReplicas()
	drain := func(args ...string) error {
		cmd := exec.CommandContext(t.Context(), testbed.Gust(t), append([]string{"drain"}, args...)...)
		cmd.Env = append(cmd.Environ(), "STORM_CONF_DIR="+j.ClientConf())
		out, err := cmd.CombinedOutput()
		if t.Logf("gust drain %v:\n%s", args, out); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	}
	j.Must(drain(hosts[0], "--no-wait"))
	j.Must(j.Site.Kill(gustcluster.Nimbus))
	j.Must(j.StartDaemon(t.Context(), gustcluster.Nimbus))
	for i, host := range hosts {
		j.Must(drain(host))
		id, err := j.SupervisorID(host)
		j.Must(err)
		records, _, err := j.States().Records(t.Context())
		j.Must(err)
		for _, r := range records {
			if slices.Contains(r.Config.Peers(), replica.Peer(id)) || slices.ContainsFunc(r.Config.Copies, func(on []replica.Peer) bool { return len(on) == 0 }) {
				t.Fatalf("after the drain of %s: %+v", id, r.Config)
			}
		}
		if slices.ContainsFunc(j.WorkersNamed(j.name), func(w gustcluster.Worker) bool { return w.Supervisor == host }) {
			t.Fatalf("%s still has a worker", host)
		}
		expectRefusal(t, drain(hosts[(i+1)%len(hosts)]), "need 2 supervisors")
		j.Must(j.Site.Kill(host))
		j.progress()
		j.Must(j.StartDaemon(t.Context(), host))
		j.Must(drain())
		j.Must(drain(host, "--undo"))
		j.Await("the machine to count again", func() bool { return drain(hosts[(i+1)%len(hosts)], "--dry-run") == nil })
	}
	j.expectExact()
}
