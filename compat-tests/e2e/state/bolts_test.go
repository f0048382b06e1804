// SPDX-License-Identifier: Apache-2.0

// This file runs stateful bolts in Storm's own workers, ends workers and state server while they work, and looks at what the states have then.

//testrun:divide

package state

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/compat-tests/internal/ledger"
	"github.com/gust-stream/gust/internal/testbed"
)

const (
	numbers = 6000
	keys    = 50 // of IdsBolt
	pending = 1000
	// boltsLimit bounds a whole run; workers take long to start on a busy machine.
	boltsLimit = 10 * time.Minute
)

// bolts is a run of the topology.
type bolts struct {
	t       *testing.T
	ctx     context.Context
	cluster *gustcluster.Site
	conf    string                // the folder of clients' storm.yaml
	workers func() ([]int, error) // the pids of its workers
	out     string
	// main is the main class, by default keyedState. amountTasks is the number of tasks of "amounts", by default one.
	main        string
	amountTasks int
}

// TestBoltsUnderGust has the state server where users have it, and kills that with all of gust but the workers.
func TestBoltsUnderGust(t *testing.T) {
	b := startBolts(t, gustcluster.StormWorkers)
	b.acked(numbers / 6)
	b.killWorkers()
	b.acked(numbers * 2 / 6)
	b.killGust()
	b.acked(numbers * 4 / 6)
	b.killWorkers()
	b.killGust()
	b.acked(numbers)
	b.replaysExplain(b.judge(b.killWorkers))
	b.storm("kill", "keyed", "-w", "0")
	b.await("the topology to be gone", func() bool { return !strings.Contains(b.storm("list"), "keyed") })
	// More ackers shift the task ids of all bolts. The next topology of the same name finds the states all the same.
	b.judge(func() { b.submit("topology.acker.executors=3") })
}

// startBolts submits the topology to a gust of its own.
func startBolts(t *testing.T, more ...string) *bolts {
	t.Helper()
	cluster := gustcluster.NewDev(t, append(more, `topology.state.provider: "io.github.guststream.state.KeyValueStateProvider"`)...)
	b := boltsOn(t, cluster)
	b.submit()
	return b
}

// boltsOn starts a cluster, which ends with the test.
func boltsOn(t *testing.T, cluster *gustcluster.Site) *bolts {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), boltsLimit)
	t.Cleanup(cancel)
	if err := cluster.Start(ctx); err != nil {
		t.Fatal(err)
	}
	return &bolts{t: t, ctx: ctx, cluster: cluster, conf: cluster.ClientConf(), workers: cluster.JavaWorkers, out: t.TempDir()}
}

func (b *bolts) submit(conf ...string) {
	b.t.Helper()
	if _, err := harness.Submit(b.ctx, b.cluster.Dir, harness.Submission{Main: cmp.Or(b.main, keyedState), Args: b.args(conf...)}); err != nil {
		b.t.Fatal(err)
	}
}

// keyedState is the topology's main class.
const keyedState = "org.gust.compat.KeyedState"

// args are those of its main method, for so many numbers.
func (b *bolts) args(more ...string) []string {
	return append([]string{
		"keyed", b.out, "compat.numbers=" + strconv.Itoa(numbers), "compat.pause.ms=1", "topology.max.spout.pending=" + strconv.Itoa(pending),
	}, more...)
}

// storm runs a command of Storm's against the cluster.
func (b *bolts) storm(args ...string) string {
	b.t.Helper()
	return b.gust(append([]string{"storm"}, args...)...)
}

// gust runs a command of gust's and gives its output.
func (b *bolts) gust(args ...string) string {
	b.t.Helper()
	binary := testbed.Gust(b.t)
	cmd := exec.CommandContext(b.ctx, binary, args...)
	cmd.Env = append(os.Environ(), "STORM_CONF_DIR="+b.conf)
	var out, news strings.Builder
	cmd.Stdout, cmd.Stderr = &out, &news
	if err := cmd.Run(); err != nil {
		b.t.Fatalf("gust %v: %v\n%s%s", args, err, &out, &news)
	}
	return out.String()
}

func (b *bolts) book() ledger.Book {
	b.t.Helper()
	book, err := ledger.Read(b.out)
	if err != nil {
		b.t.Fatal(err)
	}
	return book
}

func (b *bolts) await(what string, holds func() bool) {
	b.t.Helper()
	if err := testbed.Await(b.ctx, what, 50*time.Millisecond, func() (bool, error) { return holds(), nil }); err != nil {
		logs, _ := os.ReadDir(b.out) // a look at what there is
		b.t.Fatalf("%v; components that wrote: %v", err, logs)
	}
}

// acked waits until so many numbers are.
func (b *bolts) acked(n int) {
	b.t.Helper()
	b.await(fmt.Sprintf("%d numbers to be acked", n), func() bool {
		lines := b.book().Verb("numbers", "acked")
		return len(lines) >= n && ledger.Distinct(lines, 0) >= n
	})
}

func (b *bolts) killWorkers() {
	b.t.Helper()
	workers, err := b.workers()
	if err != nil || len(workers) == 0 {
		b.t.Fatalf("workers: %v, %v", workers, err)
	}
	for _, pid := range workers {
		if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
			b.t.Fatal(err)
		}
	}
}

// killGust kills the process with Nimbus, supervisor and state server, and starts it again. Workers live on.
func (b *bolts) killGust() {
	b.t.Helper()
	if err := b.cluster.Kill(gustcluster.Dev); err != nil {
		b.t.Fatal(err)
	}
	if err := b.cluster.StartDaemon(b.ctx, gustcluster.Dev); err != nil {
		b.t.Fatal(err)
	}
}

// kept is what the states have, by key.
type kept struct {
	sets    map[string][]int // ascending
	amounts map[string]int
}

// replaysExplain sees that each key was counted as often as it was acked at least, and as often as it was emitted at most. What is between was
// rolled back or never arrived.
func (b *bolts) replaysExplain(k kept) {
	b.t.Helper()
	book := b.book()
	byKey := func(verb string) map[string]int {
		counts := map[string]int{}
		for _, line := range book.Verb("numbers", verb) {
			n, err := strconv.Atoi(line.Cells[0])
			if err != nil {
				b.t.Fatal(err)
			}
			counts["key"+strconv.Itoa(n%keys)]++
		}
		return counts
	}
	emitted := byKey("emitted")
	for key, acked := range byKey("acked") {
		if amount := k.amounts[key]; amount < acked || amount > emitted[key] {
			b.t.Errorf("%s was counted %d times, acked %d and emitted %d times", key, amount, acked, emitted[key])
		}
	}
}

// judge has the bolts begin once more, so that they tell what their states have.
func (b *bolts) judge(begin func()) kept {
	b.t.Helper()
	k := kept{sets: map[string][]int{}, amounts: map[string]int{}}
	before := map[string]bool{}
	for _, component := range []string{"ids", "amounts", "recent"} {
		for _, line := range b.book().Verb(component, "init") {
			before[line.Incarnation] = true
		}
	}
	begin()
	// has gives what the new tasks of a component found, once all have begun.
	has := func(component string, tasks int) (found [][]string) {
		b.await(component+" to begin once more", func() bool {
			begun := 0
			for _, line := range b.book().Verb(component, "init") {
				if !before[line.Incarnation] {
					begun++
				}
			}
			return begun >= tasks
		})
		for _, line := range b.book().Verb(component, "has") {
			if !before[line.Incarnation] {
				found = append(found, line.Cells)
			}
		}
		return found
	}
	seen := map[string]bool{}
	for _, cells := range has("ids", 2) {
		for number := range strings.SplitSeq(cells[1], ",") {
			n, err := strconv.Atoi(number)
			if err != nil || seen[number] || n >= numbers || "key"+strconv.Itoa(n%keys) != cells[0] {
				b.t.Fatalf("%s has %s: seen %t, %v", cells[0], number, seen[number], err)
			}
			seen[number] = true
			k.sets[cells[0]] = append(k.sets[cells[0]], n)
		}
		slices.Sort(k.sets[cells[0]])
	}
	if len(seen) != numbers {
		b.t.Errorf("the sets have %d of %d acked numbers", len(seen), numbers)
	}
	sum := 0
	for _, cells := range has("amounts", max(1, b.amountTasks)) {
		amount, err := strconv.Atoi(cells[1])
		if err != nil || amount < numbers/keys {
			b.t.Errorf("%s has the amount %s, at least %d were acked: %v", cells[0], cells[1], numbers/keys, err)
		}
		sum += amount
		k.amounts[cells[0]] = amount
	}
	recent := has("recent", 1)
	least := numbers - 9 // The last window may be unfinished.
	amount, err := strconv.Atoi(recent[0][0])
	if err != nil || amount < least {
		b.t.Errorf("windows with %s numbers were kept of %d that were acked: %v", recent[0][0], numbers, err)
	}
	windows := map[string]bool{}
	for _, line := range b.book().Verb("recent", "window") {
		for number := range strings.SplitSeq(line.Cells[0], ",") {
			windows[number] = true
		}
	}
	if len(windows) < least {
		b.t.Errorf("%d of %d numbers were in a window", len(windows), numbers)
	}
	b.t.Logf("sets of %d; amounts of %d, %d by replays; windows of %d", len(seen), sum, sum-numbers, amount)
	return k
}
