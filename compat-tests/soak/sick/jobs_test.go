// SPDX-License-Identifier: Apache-2.0

//go:build soak

// This file submits the three jobs, follows their progress, and compares their keyed states with what was acked.

package sick

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/gust-stream/gust/compat-tests/e2e/dataflow/rig"
	"github.com/gust-stream/gust/compat-tests/internal/ledger"
)

const (
	jarJob  = "jar"
	goJob   = "go"
	flowJob = "flow"
	// idTasks is the number of tasks that keep the ids, in the JAR and in the Go topology.
	idTasks = 2
)

func jobs() []string { return []string{jarJob, goJob, flowJob} }

func (w *ward) out(job string, more ...string) string {
	return filepath.Join(w.Dir, "results", job, filepath.Join(more...))
}

func (w *ward) submit() {
	for _, job := range jobs() {
		w.must(os.MkdirAll(w.out(job), 0o700))
	}
	w.must(w.JavaSubmit(w.t.Context(), "org.gust.compat.KeyedState", jarJob, w.out(jarJob), "topology.workers=2",
		fmt.Sprint("compat.pause.ms=", pace.Milliseconds()), fmt.Sprint("topology.message.timeout.secs=", messageTimeout)))
	for _, job := range []string{goJob, flowJob} {
		w.must(rig.Submit(w.t.Context(), w.Site, job, map[string]string{jobSetting: job, outSetting: w.out(job)}))
	}
}

// progress returns the number of a job's acks, or that of the dataflow's committed checkpoints.
func (w *ward) progress(job string) (count int) {
	pattern := w.out(job, "numbers", "*.tsv")
	verb := "acked"
	if job == flowJob {
		pattern = w.out(job, "positions")
		verb = "committed"
	}
	paths, err := filepath.Glob(pattern)
	w.must(err)
	for _, path := range paths {
		text, err := os.ReadFile(path)
		w.must(err)
		count += bytes.Count(text, []byte(verb))
	}
	return count
}

// awaitWork waits until each job has completed more work than can have been in progress.
func (w *ward) awaitWork() {
	goals := map[string]int{jarJob: w.progress(jarJob) + 110, goJob: w.progress(goJob) + 110, flowJob: w.progress(flowJob) + 5}
	for _, job := range jobs() {
		w.await(job+" to work", func() bool { return w.progress(job) >= goals[job] })
	}
}

func (w *ward) book(job string) ledger.Book {
	book, err := ledger.Read(w.out(job))
	w.must(err)
	return book
}

// checkIDs kills a topology's workers, and looks for each acked id in the states that their successors find.
func (w *ward) checkIDs(job string) {
	w.must(os.WriteFile(w.out(job, judgeFile), nil, 0o600))
	before := w.book(job)
	earlier := map[string]bool{}
	for _, line := range before["ids"] {
		earlier[line.Incarnation] = true
	}
	id, err := w.TopologyID(w.t.Context(), job)
	w.must(err)
	workers, err := w.WorkersOf(id)
	w.must(err)
	for _, worker := range workers {
		w.must(worker.Kill())
	}
	w.await("the bolts of "+job+" to list their states", func() bool {
		return len(w.book(job).Verb("ids", "init")) >= len(before.Verb("ids", "init"))+idTasks
	})
	kept := map[string]bool{}
	for _, line := range w.book(job).Verb("ids", "has") {
		for id := range strings.SplitSeq(line.Cells[len(line.Cells)-1], ",") {
			kept[id] = kept[id] || !earlier[line.Incarnation]
		}
	}
	acked := before.Verb("numbers", "acked")
	var missing []string
	for _, line := range acked {
		if !kept[line.Cells[0]] {
			missing = append(missing, line.Cells[0])
		}
	}
	if len(missing) > 0 {
		w.t.Errorf("%s: the states lack %d acked tuples, of which the first is %s", job, len(missing), missing[0])
	}
	w.t.Logf("%s: %d acks, of which %d are missing", job, len(acked), len(missing))
}

// checkFlow checks that the dataflow has counted each number once, and has never gone back behind a committed checkpoint.
func (w *ward) checkFlow() {
	if wrong, err := os.ReadFile(w.out(flowJob, "wrong")); !errors.Is(err, fs.ErrNotExist) {
		w.t.Errorf("the dataflow has miscounted (%v):\n%.1000s", err, wrong)
	}
	text, err := os.ReadFile(w.out(flowJob, "positions"))
	w.must(err)
	committed := 0
	for line := range strings.Lines(string(text)) {
		var verb string
		var position int
		_, err := fmt.Sscan(line, &verb, &position)
		w.must(err)
		if verb == "committed" {
			committed = max(committed, position)
		} else if position < committed {
			w.t.Errorf("the dataflow has resumed at %d after it had committed %d", position, committed)
		}
	}
	w.t.Logf("%s: %d numbers are committed", flowJob, committed)
}
