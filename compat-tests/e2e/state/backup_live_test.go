// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file restores stateful Java bolts from exports, after the loss of their cluster.

package state

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/internal/state/backup"
	"github.com/gust-stream/gust/topology"
)

func TestBoltsAreRestored(t *testing.T) {
	old, dir := newMachines(t, "one", "two"), t.TempDir()
	old.submit()
	old.acked(numbers / 6)
	ackedBefore := old.book().Verb("numbers", "acked")
	for range 30 { // some of them fall into a checkpoint
		old.gust("state", "export", "keyed", dir)
	}
	old.acked(numbers)
	final := old.judge(old.killWorkers)
	old.gust("state", "export", "keyed", dir)
	if err := old.site.Crash(); err != nil {
		t.Fatal(err)
	}
	catalog, err := backup.ReadCatalog(t.Context(), backup.Dir(dir))
	if err != nil {
		t.Fatal(err)
	}
	chosen := catalog.Exports[0].ID
	for _, e := range catalog.Exports {
		at := map[int64]bool{}
		for _, s := range e.Manifest.States {
			if s.Definition.Component != topology.CheckpointID {
				at[*s.Committed] = true
			}
			if s.Prepared != nil { // the harder case
				chosen = e.ID
			}
		}
		if len(at) != 1 || e.Manifest.States[0].Definition.Component != topology.CheckpointID {
			t.Errorf("export %s has the checkpoints %v in %+v", e.ID, at, e.Manifest.States)
		}
	}

	m := newMachines(t, "one", "two")
	m.out = old.out
	m.gust("state", "import", "keyed", dir)
	if diff := cmp.Diff(final, m.judge(func() { m.submit() }), cmp.AllowUnexported(kept{})); diff != "" {
		t.Errorf("the restored state differs: %s", diff)
	}

	if err := m.site.KillTopology(m.ctx, "keyed"); err != nil {
		t.Fatal(err)
	}
	m.gust("state", "import", "keyed", dir, "--force", "--export", chosen)
	m.out = t.TempDir()
	m.submit()
	m.acked(numbers / 6) // Tuples are acked only by checkpoints, so those go on.
	m.await("both tasks of ids to begin", func() bool { return len(m.book().Verb("ids", "init")) >= 2 })
	found := map[string]bool{}
	for _, line := range m.book().Verb("ids", "has") {
		for number := range strings.SplitSeq(line.Cells[1], ",") {
			found[number] = true
		}
	}
	for _, line := range ackedBefore {
		if !found[line.Cells[0]] {
			t.Fatalf("%s was acked before export %s, and is not among its %d numbers", line.Cells[0], chosen, len(found))
		}
	}
}
