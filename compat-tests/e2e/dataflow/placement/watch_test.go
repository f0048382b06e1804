// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file submits a job, and observes its workers and its results.

package placement

import (
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/compat-tests/e2e/dataflow/rig"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/storm"
)

// job is a dataflow on a cluster of its own.
type job struct {
	*rig.Cluster

	t         *testing.T
	name, dir string
	start     time.Time
}

// newJob starts a cluster whose machines have the host names 127.0.0.2, 127.0.0.3 and so on.
func newJob(t *testing.T, name string, machines int, conf ...string) *job {
	t.Helper()
	// A worker that loses all its tasks has the grace period to hand them over, so it is generous for a busy machine.
	o := rig.Options{More: append(conf, "supervisor.worker.shutdown.sleep.secs: 15")}
	for i := range machines {
		o.Supervisors = append(o.Supervisors, fmt.Sprint("127.0.0.", i+2))
	}
	return &job{Cluster: rig.Start(t, o), t: t, name: name, dir: t.TempDir()}
}

func (j *job) submit(settings map[string]string, args ...string) {
	j.t.Helper()
	j.start = time.Now()
	all := map[string]string{dirSetting: j.dir, startSetting: strconv.FormatInt(j.start.UnixMilli(), 10)}
	maps.Copy(all, settings)
	j.Must(j.Submit(j.name, all, args...))
}

// try runs a command of gust or storm, and returns its output.
func (j *job) try(environment []string, args ...string) (string, error) {
	cmd := exec.CommandContext(j.t.Context(), j.Binary, args...)
	if args[0] == "rebalance" {
		cmd.Args[0] = "storm"
	}
	cmd.Env = slices.Concat(cmd.Environ(), environment, []string{"STORM_CONF_DIR=" + filepath.Join(j.Dir, "conf")})
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("gust %s: %w: %s", strings.Join(args, " "), err, out)
	}
	return string(out), err
}

func (j *job) gust(args ...string) string {
	j.t.Helper()
	out, err := j.try(nil, args...)
	j.Must(err)
	return out
}

func (j *job) expectRefusal(reason string, args ...string) {
	j.t.Helper()
	if out, err := j.try(nil, args...); err == nil || !strings.Contains(out, reason) {
		j.t.Errorf("gust %s has printed %q, want a refusal with %q", strings.Join(args, " "), out, reason)
	}
}

func (j *job) info() (info *storm.TopologyInfo) {
	j.t.Helper()
	j.Must(j.Ask(j.t.Context(), func(ctx context.Context, nimbus *leader.Nimbus) (err error) {
		info, err = nimbus.GetTopologyInfoByName(ctx, j.name)
		return err
	}))
	return info
}

// task is a task and its slot.
type task struct{ id, host, slot string }

// tasks returns the tasks of a component, or all of them for "".
func (j *job) tasks(component string) (tasks []task) {
	j.t.Helper()
	executors := j.info().Executors
	slices.SortFunc(executors, func(a, b *storm.ExecutorSummary) int { return int(a.ExecutorInfo.TaskStart - b.ExecutorInfo.TaskStart) })
	for _, e := range executors {
		if component == "" || e.ComponentID == component {
			tasks = append(tasks, task{strconv.Itoa(int(e.ExecutorInfo.TaskStart)), e.Host, fmt.Sprint(e.Host, ":", e.Port)})
		}
	}
	return tasks
}

// pids returns the process of each slot that has tasks, or 0 where there is none yet.
func (j *job) pids() map[string]int {
	j.t.Helper()
	pids := map[string]int{}
	for _, t := range j.tasks("") {
		pids[t.slot] = 0
	}
	for _, w := range j.WorkersNamed(j.name) {
		if _, used := pids[slotOf(w)]; used {
			pids[slotOf(w)] = w.PID
		}
	}
	return pids
}

func slotOf(w gustcluster.Worker) string { return fmt.Sprint(w.Supervisor, ":", w.Port) }

// expectSurvivors checks that the workers that have kept their slots are the same processes, and that there is one.
func (j *job) expectSurvivors(before map[string]int) {
	j.t.Helper()
	after, survivors := j.pids(), 0
	for slot, pid := range before {
		if now, kept := after[slot]; kept && now != pid {
			j.t.Fatalf("the worker on %s has restarted: %v became %v", slot, before, after)
		} else if kept {
			survivors++
		}
	}
	if survivors == 0 {
		j.t.Fatalf("none of the workers %v is among %v", before, after)
	}
}

func (j *job) rebalance(workers int) {
	j.t.Helper()
	j.gust("rebalance", j.name, "-n", strconv.Itoa(workers))
	j.Await(fmt.Sprint(workers, " workers"), func() bool {
		pids := j.pids()
		return len(pids) == workers && !slices.Contains(slices.Collect(maps.Values(pids)), 0) && j.info().Status == "ACTIVE"
	})
	states := j.States()
	j.Await("the states to follow", func() bool {
		records, _, err := states.Records(j.t.Context())
		j.Must(err)
		return !slices.ContainsFunc(records, func(r statestore.Record) bool { return r.Config.Heir.Active() })
	})
}

// written is a line of a journal. end is that of the result's window.
type written struct {
	id             string
	value, end, at int64
}

func (j *job) journal(replica int) (all []written) {
	text, _ := os.ReadFile(journalPath(j.dir, replica)) // it is missing until the sink opens
	for line := range strings.Lines(string(text)) {
		if f := strings.Fields(line); strings.HasSuffix(line, "\n") {
			w := written{id: f[0]}
			w.value, _ = strconv.ParseInt(f[1], 10, 64)
			w.end, _ = strconv.ParseInt(f[2], 10, 64)
			w.at, _ = strconv.ParseInt(f[3], 10, 64)
			all = append(all, w)
		}
	}
	return all
}

// progress waits until a replica has written results for records that were not available half a second after the call.
func (j *job) progress(replica int) {
	j.t.Helper()
	after := time.Since(j.start).Milliseconds() + 500
	j.AwaitEvery(50*time.Millisecond, fmt.Sprint("new results of replica ", replica+1), func() bool {
		return slices.ContainsFunc(j.journal(replica), func(w written) bool { return w.end > after })
	})
}

// expectNoReplay checks that a replica has written no result twice, and logs its longest pause since a time.
func (j *job) expectNoReplay(replica int, since time.Time, what string) {
	j.t.Helper()
	seen, last, pause := map[string]bool{}, since.UnixMilli(), int64(0)
	for _, w := range j.journal(replica) {
		if seen[w.id] {
			j.t.Fatalf("%s has replayed %s", what, w.id)
		}
		seen[w.id], pause, last = true, max(pause, w.at-last), max(last, w.at)
	}
	j.t.Logf("%s: the longest time between two results was %d ms", what, pause)
}

// reference returns the value of each result, from a plain loop.
func reference() map[string]int64 {
	sums := map[result]int64{}
	for i := range int64(splits * perSplit) {
		e, at := eventAt(int(i%splits), i/splits), time.UnixMilli(i/splits)
		for _, r := range [...]result{{Operator: "short", Window: windowAt(at, shortWindow)}, {Operator: "long", Window: windowAt(at, longWindow)}} {
			r.Key = e.Key
			sums[r] += e.Value
		}
	}
	values := map[string]int64{}
	for r, sum := range sums {
		values[r.ID()] = sum
	}
	return values
}

func windowAt(t time.Time, size time.Duration) dataflow.Window {
	return dataflow.Window{Start: t.Truncate(size), End: t.Truncate(size).Add(size)}
}

// expectExact lets the source end, and waits until a replica has written every result. Any that it repeats must be the same.
func (j *job) expectExact(replica int, want map[string]int64) {
	j.t.Helper()
	j.Must(os.WriteFile(filepath.Join(j.dir, finishFile), nil, 0o600))
	j.AwaitEvery(200*time.Millisecond, fmt.Sprint("all results of replica ", replica+1), func() bool {
		seen := map[string]bool{}
		for _, w := range j.journal(replica) {
			if seen[w.id] = true; w.value != want[w.id] {
				j.t.Fatalf("%s is %d, want %d", w.id, w.value, want[w.id])
			}
		}
		return len(seen) == len(want)
	})
}
