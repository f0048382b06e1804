// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file moves a stateful JAR from Storm with Redis to gust, rescales it, and restores it after the loss of the cluster.

package state

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/internal/testbed"
)

// Each round counts each of the movedKeys keys of MovedCount movedRepeats times.
const movedKeys, movedRepeats = 100, 3

// movedCount is the topology MovedCount, which always gets the same JAR and configuration.
type movedCount struct {
	jar, out string
	conf     []string
	rounds   int
}

func newMovedCount(t *testing.T, redisPort int) *movedCount {
	t.Helper()
	topologies := testbed.Need(t, harness.Jar)
	classes, jar := t.TempDir(), filepath.Join(t.TempDir(), "moved.jar")
	for _, argv := range [][]string{
		{"javac", "-Xlint:all,-path,-processing", "-Werror", "-d", classes, "-cp", libs(t) + ":" + topologies, "moved/org/gust/compat/MovedCount.java"},
		{"cp", topologies, jar},
		{"jar", "uf", jar, "-C", classes, "."},
	} {
		if out, err := exec.Command(argv[0], argv[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", argv[0], err, out)
		}
	}
	return &movedCount{jar: jar, out: t.TempDir(), conf: []string{
		"topology.classpath=" + redisJars(t), "topology.state.provider=org.apache.storm.redis.state.RedisKeyValueStateProvider",
		fmt.Sprintf(`topology.state.provider.config={"jedisPoolConfig":{"host":"127.0.0.1","port":%d,"timeout":60000}}`, redisPort),
	}}
}

func (m *movedCount) submit(b *bolts, tasks int) error {
	args := []string{strconv.Itoa(tasks), "moved", m.out, "compat.numbers=" + strconv.Itoa((m.rounds+1)*movedKeys*movedRepeats)}
	_, err := harness.Submit(b.ctx, filepath.Dir(b.conf), harness.Submission{Jar: m.jar, Main: "org.gust.compat.MovedCount", Args: append(args, m.conf...)})
	return err
}

// round counts more numbers. Each key must have had each count exactly once, so no entry was lost, stale or on the wrong task.
func (m *movedCount) round(b *bolts, tasks int) {
	b.t.Helper()
	if err := m.submit(b, tasks); err != nil {
		b.t.Fatal(err)
	}
	m.rounds, b.out = m.rounds+1, m.out
	b.acked(m.rounds * movedKeys * movedRepeats)
	seen := map[string]int{}
	for _, line := range b.book().Verb("word-count", "count") {
		seen[line.Cells[1]]++
	}
	for count := 1; count <= m.rounds*movedRepeats; count++ {
		if keys := seen[strconv.Itoa(count)]; keys != movedKeys {
			b.t.Fatalf("after round %d, %d of %d keys have reached the count %d", m.rounds, keys, movedKeys, count)
		}
	}
}

func (m *movedCount) kill(b *bolts) {
	b.t.Helper()
	b.storm("kill", "moved", "-w", "0")
	b.await("the topology and its workers to be gone", func() bool {
		workers, err := b.workers()
		return err == nil && len(workers) == 0 && !strings.Contains(b.storm("list"), "moved")
	})
}

// refuses runs a command of gust that must fail with a message.
func (b *bolts) refuses(want string, args ...string) {
	b.t.Helper()
	binary := testbed.Gust(b.t)
	cmd := exec.CommandContext(b.ctx, binary, args...)
	cmd.Env = append(os.Environ(), "STORM_CONF_DIR="+b.conf)
	if out, err := cmd.CombinedOutput(); err == nil || !strings.Contains(string(out), want) {
		b.t.Fatalf("gust %v: want a refusal with %q, got %v: %s", args, want, err, out)
	}
}

// leaveInventoryOfLostMachine adds what a supervisor that was lost before a rescale had last reported.
func (m *machines) leaveInventoryOfLostMachine(topology, component string, tasks int32) {
	m.t.Helper()
	listing, err := relay.List().Ask(m.ctx, m.dialStates(), relay.Scope{Topology: topology}, "", struct{}{})
	if err != nil {
		m.t.Fatal(err)
	}
	state, err := m.site.State(m.ctx)
	if err != nil {
		m.t.Fatal(err)
	}
	defer state.Close()
	line := statestore.StateComponent{Topology: topology, Owner: listing.Scope.Owner, Component: component, Tasks: tasks, Opened: time.Now().UnixMilli()}
	if err := statestore.New(state).SetInventory(m.ctx, "lost", statestore.Inventory{Components: []statestore.StateComponent{line}}); err != nil {
		m.t.Fatal(err)
	}
}

func TestFromStormWithRedisThroughRescaleToRestore(t *testing.T) {
	testbed.UseStorm2(t) // Keys that are lists cannot be imported from Storm 3.1 and later.
	gustcluster.Need(t, testbed.JVMBudget)
	const override = "gust.state.provider.override: true"
	port := redis(t)
	m, fromRedis := newMovedCount(t, port), []string{"state", "import", "moved", "--redis", "127.0.0.1:" + strconv.Itoa(port)}
	first := newMachinesWith(t, []string{override}, "one", "two")
	t.Run("on Storm", func(t *testing.T) {
		stock := gustcluster.NewStock(t)
		storm := boltsOn(t, stock)
		m.round(storm, 3)
		onGust := *first.bolts
		onGust.t = t
		onGust.refuses("still writing to Redis", append(fromRedis, "--quiet-for", "10s")...)
		m.kill(storm)
	})
	if t.Failed() {
		return
	}
	if out := first.gust(fromRedis...); !strings.Contains(out, " 100\n") {
		t.Errorf("the import printed %s", out)
	}
	m.round(first.bolts, 3)
	first.refuses("is running", "state", "rescale", "moved", "word-count=5")
	m.kill(first.bolts)

	if err := m.submit(first.bolts, 5); err == nil || !strings.Contains(err.Error(), "gust state rescale moved word-count=5") {
		t.Fatalf("the refusal of the submit does not name the command: %v", err)
	}
	if out := first.gust("state", "rescale", "moved", "word-count=5"); !strings.Contains(out, "divided 100 entries from 3 tasks among 5") {
		t.Errorf("the rescale printed %s", out)
	}
	first.leaveInventoryOfLostMachine("moved", "word-count", 3)
	m.round(first.bolts, 5)

	backups := t.TempDir()
	first.gust("state", "export", "moved", backups)
	if err := first.site.Crash(); err != nil {
		t.Fatal(err)
	}
	cluster := gustcluster.NewDev(t, override, `topology.state.provider: "io.github.guststream.state.KeyValueStateProvider"`)
	second := boltsOn(t, cluster)
	second.gust("state", "import", "moved", backups)
	m.round(second, 5)
}
