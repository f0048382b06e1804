// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file kills and pauses the active gateway of a site that has a standby gateway.

package federation

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/releasedapi"
)

// withTwoGateways gives a site a standby gateway. Its peers keep the one address that they have, and are dialed.
func withTwoGateways(t *testing.T, s *gustcluster.Site) *pair {
	t.Helper()
	gateways := startPair(t, s, gustcluster.Gateway, "gust.gateway.hosts: "+bothHosts)
	awaitRoles(t, s, 0, "standby")
	return gateways
}

// awaitRoles waits until gust site ls shows the active gateway, and the other one in a role.
func awaitRoles(t *testing.T, s *gustcluster.Site, active int, other string) {
	t.Helper()
	poll().Check(t, hostOf(active)+" to be active, and the other gateway "+other, func() (bool, error) {
		said, _ := try(t, s, "site ls") // It fails until the first gateway has reported.
		text := strings.Join(strings.Fields(said), " ")
		return strings.Contains(text, hostOf(active)+" active") && strings.Contains(text, hostOf(1-active)+" "+other), nil
	})
}

// listBothAddresses makes a site's gateway dial both gateways of a peer, from its next start on.
func listBothAddresses(t *testing.T, s *gustcluster.Site, peer string) {
	t.Helper()
	path := filepath.Join(confOf(s, gustcluster.Gateway), "storm.yaml")
	text, err := os.ReadFile(path)
	text = regexp.MustCompile(`name: `+peer+`, address: "localhost:(\d+)"`).
		ReplaceAll(text, []byte(`name: `+peer+`, addresses: ["127.0.0.1:${1}", "127.0.0.2:${1}"]`))
	testbed.Must(t, err, os.WriteFile(path, text, 0o600))
}

func workerPIDs(t *testing.T, sites ...*gustcluster.Site) (pids []int) {
	t.Helper()
	for _, s := range sites {
		workers, err := s.Workers()
		testbed.Must(t, err)
		for _, w := range workers {
			pids = append(pids, w.PID)
		}
	}
	slices.Sort(pids)
	return pids
}

// The site asia runs the gateway of the first release.
func TestWordCountOverTheFailoversOfAGateway(t *testing.T) {
	t.Parallel()
	gustcluster.Need(t, testbed.JVMBudget) // Busy sites beside other clusters would miss each other's heartbeats.
	all := start(t, `gust.topology.sites: {"*": [eu, us], count: asia}`, "eu", "us", "asia")
	eu, us, asia, ctx := all[0], all[1], all[2], t.Context()
	oldest := releasedapi.Binary(t, releasedapi.First)
	asia.Daemon(gustcluster.Gateway).Stop()
	asia.Binary = oldest
	asia.Home = testbed.Storm2Home(t)
	listBothAddresses(t, us, "eu")
	configure(t, us, "")
	configure(t, eu, "gust.site.standby: us\n")
	gateways := withTwoGateways(t, eu)
	out := submitWords(t, eu)
	before := workerPIDs(t, eu, us)

	t.Log("the active gateway dies with acked tuples on its disk, which the standby has mirrored or gets when it returns")
	gateways.processes[0].Kill()
	testbed.Must(t, asia.StartDaemon(ctx, gustcluster.Gateway))
	awaitText(t, eu, "events", "the gateway on 127.0.0.2 has replaced the one on 127.0.0.1")
	out.acked(t)
	gateways.start(t, 0)
	out.counted(t)
	awaitRoles(t, eu, 1, "standby")

	t.Log("the active gateway is paused, and wakes up as a standby")
	gateways.processes[1].Signal(syscall.SIGSTOP)
	awaitRoles(t, eu, 0, "unreachable")
	out.acked(t)
	gateways.processes[1].Signal(syscall.SIGCONT)
	awaitRoles(t, eu, 0, "standby")
	out.acked(t)
	out.counted(t)

	if after := workerPIDs(t, eu, us); !slices.Equal(before, after) {
		t.Errorf("the workers were %v and are %v", before, after)
	}
	if events := command(t, us, "events"); strings.Contains(events, "both miss site eu") {
		t.Errorf("the site was failed over: %s", events)
	}
	t.Log(command(t, eu, "events"), command(t, eu, "site ls"))

	t.Log("without any gateway, the site is still failed over")
	gateways.processes[1].Kill()
	gateways.processes[0].Kill()
	awaitText(t, us, "events", "both miss site eu")
}

func TestStateIsReplicatedOverTheFailoversOfGateways(t *testing.T) {
	t.Parallel()
	program := buildCounting(t)
	all := start(t, countingConf+"\ngust.state.standby: wait", "eu", "us", "asia")
	eu, us := all[0], all[1]
	configure(t, us, "gust.site.standby: eu\n")
	listBothAddresses(t, eu, "us")
	ofEU, ofUS := withTwoGateways(t, eu), withTwoGateways(t, us)
	out, counts := submitCounting(t, eu, program)
	counts()
	commits := func() {
		var counted []string
		poll().Check(t, "further commits with new tuples", func() (bool, error) {
			notes, err := os.ReadFile(filepath.Join(out, "linked"))
			lines := strings.Split(strings.TrimSpace(string(notes)), "\n")
			counted = slices.Compact(append(counted, lines[len(lines)-1]))
			return len(counted) > 4, err
		})
	}
	awaitText(t, eu, "site ls", "complete replicas of the states of 1 of 1 tasks")
	before := workerPIDs(t, eu, us)

	t.Log("the gateway through which the primary replicates is paused")
	ofUS.processes[0].Signal(syscall.SIGSTOP)
	awaitRoles(t, us, 1, "unreachable")
	commits()
	ofUS.processes[0].Signal(syscall.SIGCONT)

	t.Log("the gateway that stores the replica dies, and its successor gets a new one")
	ofEU.processes[0].Kill()
	awaitText(t, eu, "events", "has replaced the one on 127.0.0.1")
	commits()
	if after := workerPIDs(t, eu, us); !slices.Equal(before, after) {
		t.Errorf("the workers were %v and are %v", before, after)
	}

	t.Log("the site is lost with the gateway that has the current replica, and the outdated replica is not used")
	ofEU.processes[1].Kill()
	ofUS.processes[0].Kill()
	ofUS.processes[1].Kill()
	testbed.Must(t, us.Crash())
	ofEU.start(t, 0)
	awaitRoles(t, eu, 0, "unreachable 1")
	if text, err := try(t, eu, "slide counting --from us --to eu"); err == nil || !strings.Contains(text, "no complete replica") {
		t.Errorf("a failover from the outdated replica: %v: %s", err, text)
	}
	ofEU.start(t, 1)
	awaitText(t, eu, "events", "has handed over 1 remote replica")
	awaitText(t, eu, "site ls", "complete replicas of the states of 1 of 1 tasks")
	t.Log(command(t, eu, "slide counting --from us --to eu"))
	counts()
	t.Log(command(t, eu, "events"))
}

func TestAnOperatorForgetsALostGateway(t *testing.T) {
	t.Parallel()
	eu := start(t, "", "eu", "us")[0]
	refused := func(want string) {
		t.Helper()
		if text, err := try(t, eu, "site forget "+hostOf(0)); err == nil || !strings.Contains(text, want) {
			t.Errorf("want %q, have %v: %s", want, err, text)
		}
	}
	refused("never had standby gateways")
	gateways := withTwoGateways(t, eu)
	const create = "stream create notes n:int"
	gateways.processes[1].Kill() // It must not mirror the stream.
	command(t, eu, create)
	refused("no replica or stream is waiting")
	gateways.processes[0].Kill()
	gateways.start(t, 1)
	awaitText(t, eu, "events", "has replaced the one on "+hostOf(0))
	if text := command(t, eu, "site forget "+hostOf(0)); !strings.Contains(text, "gave up the named stream notes") {
		t.Errorf("the command says %q", text)
	}
	awaitText(t, eu, "events", "an operator has given up the named stream notes")
	refused("no replica or stream is waiting")
	command(t, eu, create)
}

func TestAckedTuplesOutlastTheDiskOfAGateway(t *testing.T) {
	t.Parallel()
	program := buildCounting(t)
	all := start(t, countingConf+"\ngust.state.standby: wait", "eu", "us")
	eu := all[0]
	us := all[1]
	listBothAddresses(t, us, "eu")
	configure(t, us, "gust.site.standby: eu\n")
	gateways := withTwoGateways(t, eu)
	out, counts := submitCounting(t, eu, program)
	counts()
	const replica = "complete replicas of the states of 1 of 1 tasks"
	awaitText(t, eu, "site ls", replica)
	command(t, eu, "stream create notes n:int")

	t.Log("tuples are acked while the other site is away")
	us.Daemon(gustcluster.Gateway).Stop()
	awaitText(t, eu, "site ls", "unreachable")
	notes := func(name, word string) int {
		text, _ := os.ReadFile(filepath.Join(out, name))
		return strings.Count(string(text), word)
	}
	before := notes("spout.notes", "ack")
	poll().Check(t, "further acks", func() (bool, error) { return notes("spout.notes", "ack") > before+5000, nil })
	poll().Check(t, "the standby to be in sync", func() (bool, error) {
		return strings.Contains(strings.Join(strings.Fields(command(t, eu, "site ls")), " "), "standby 0 - in sync"), nil
	})

	t.Log("the active gateway is lost with its disk")
	gateways.processes[0].Kill()
	testbed.Must(t, os.RemoveAll(eu.LocalDir(gustcluster.Gateway)+"/gateway"), os.RemoveAll(eu.LocalDir(gustcluster.Gateway)+"/gateway-states"),
		os.RemoveAll(eu.LocalDir(gustcluster.Gateway)+"/streams"))
	awaitRoles(t, eu, 1, "unreachable 0 - behind")
	awaitText(t, eu, "site ls", replica)
	command(t, eu, "stream grant notes us --fields n")
	awaitText(t, eu, "top", "a standby gateway lacks acked data")
	// The spout stops, so that new tuples cannot make up for lost ones.
	command(t, eu, "storm deactivate counting")
	poll().Check(t, "the spout to stop", func() (bool, error) { return notes("spout.notes", "stop") > 0, nil })
	testbed.Must(t, us.StartDaemon(t.Context(), gustcluster.Gateway))
	poll().Check(t, "the bolt to count every acked tuple", func() (bool, error) {
		text, err := os.ReadFile(filepath.Join(out, "linked"))
		fields := strings.Fields(string(text))
		counted, _ := strconv.Atoi(fields[len(fields)-1])
		return counted >= notes("spout.notes", "ack"), err
	})
}
