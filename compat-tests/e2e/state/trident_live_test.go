// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file keeps a Trident topology's MemoryMapState through failed batches, killed workers, a rescale and an import.

package state

import (
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
)

// tridentRun is a run of TridentTotals, whose count of each key equals the txid if the state is exact.
type tridentRun struct {
	*bolts
	name string
}

func TestTridentStateIsExact(t *testing.T) {
	r := &tridentRun{boltsOn(t, gustcluster.NewDev(t)), "totals"}
	r.start()
	r.awaitBatches()
	workers, err := r.workers()
	if err != nil || len(workers) != 2 {
		t.Fatalf("workers: %v, %v", workers, err)
	}
	for _, pid := range workers { // One has the coordinator, and the other has not.
		if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
			t.Fatal(err)
		}
		r.awaitBatches()
	}
	r.stop()
	const onePartition = "topology.max.task.parallelism=1"
	if err := r.submit(onePartition); err == nil || !strings.Contains(err.Error(), "gust state rescale") {
		t.Fatalf("a submit with fewer partitions: %v", err)
	}
	r.gust("state", "rescale", r.name, "b-0=1")
	r.start("topology.workers=1", onePartition)
	r.awaitBatches()
	r.stop()
	last, surpluses := r.totals()
	if !slices.Equal(surpluses, []int{0}) {
		t.Fatalf("the counts differ from the txids by %v", surpluses)
	}

	// Under another root in ZooKeeper the txids restart, as in a new cluster.
	export := t.TempDir()
	r.gust("state", "export", r.name, export)
	r.name, r.out = "imported", t.TempDir()
	r.gust("state", "import", r.name, export)
	r.start("topology.workers=1", onePartition, "transactional.zookeeper.root=/elsewhere")
	r.await("the halt", func() bool { return strings.Contains(r.gust("topology", r.name), "txids went back") })
	if _, surpluses := r.totals(); len(surpluses) > 0 {
		t.Fatalf("the halted state has given counts that differ from the txids by %v", surpluses)
	}
	r.gust("state", "accept", r.name)
	r.awaitBatches()
	if _, surpluses = r.totals(); slices.Min(surpluses) < last-1 || slices.Max(surpluses) > last { // The last batch may not have been committed.
		t.Errorf("%d batches were exported, and the counts go on from %v", last, surpluses)
	}
}

// submit sets a message timeout beyond the test's own, so that only early replay gets a batch going again.
func (r *tridentRun) submit(conf ...string) error {
	args := append([]string{r.name, r.out, "gust.state.trident=true", "topology.message.timeout.secs=3600"}, conf...)
	_, err := harness.Submit(r.ctx, r.cluster.Dir, harness.Submission{Main: "org.gust.compat.TridentTotals", Args: args})
	return err
}

func (r *tridentRun) start(conf ...string) {
	r.t.Helper()
	if err := r.submit(conf...); err != nil {
		r.t.Fatal(err)
	}
}

func (r *tridentRun) stop() {
	r.t.Helper()
	r.storm("kill", r.name, "-w", "0")
	r.await("the topology to be gone", func() bool {
		workers, err := r.workers()
		return err == nil && len(workers) == 0 && !strings.Contains(r.storm("list"), r.name)
	})
}

// awaitBatches waits for enough further batches that each partition has failed some.
func (r *tridentRun) awaitBatches() {
	r.t.Helper()
	began := time.Now()
	from, _ := r.totals()
	r.await("further batches", func() bool {
		last, _ := r.totals()
		return last >= from+20
	})
	r.t.Logf("20 batches after batch %d took %s", from, time.Since(began))
}

// totals returns the highest txid, and the distinct amounts by which a count has exceeded its txid.
func (r *tridentRun) totals() (last int, surpluses []int) {
	r.t.Helper()
	number := func(cell string) int {
		n, err := strconv.Atoi(cell)
		if err != nil {
			r.t.Fatal(err)
		}
		return n
	}
	for _, line := range r.book()["totals"] {
		txid := number(line.Cells[1])
		last, surpluses = max(last, txid), append(surpluses, number(line.Cells[2])-txid)
	}
	slices.Sort(surpluses)
	return last, slices.Compact(surpluses)
}
