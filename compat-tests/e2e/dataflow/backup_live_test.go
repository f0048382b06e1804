// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file restores a dataflow from an export, in another cluster and under another name.

package dataflow

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/e2e/dataflow/rig"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/state/backup"
)

func TestExactAfterARestore(t *testing.T) {
	old, dir := submit(t, rig.Start(t, rig.Options{Supervisors: []string{"one", "two"}}), "sums", ""), t.TempDir()
	for range 20 { // Checkpoints follow each other so closely that some exports fall into one.
		old.StateCommand("export", old.name, dir)
	}
	old.progress()
	old.Must(old.Crash())
	catalog, err := backup.ReadCatalog(t.Context(), backup.Dir(dir))
	old.Must(err)
	for _, e := range catalog.Exports {
		for _, s := range e.Manifest.States {
			if s.Prepared != nil || *s.Committed != *e.Manifest.States[0].Committed {
				t.Errorf("in export %s, %+v is at another checkpoint than the first task", e.ID, s.Definition.Name)
			}
		}
	}
	// A job that began again from the start would repeat this line.
	first := reference()[slices.IndexFunc(reference(), func(l string) bool { return strings.HasPrefix(l, "window 100ms at 0,") })]

	j := &job{Cluster: rig.Start(t, rig.Options{Supervisors: []string{"one", "two"}}), t: t, name: "restored", dir: old.dir}
	j.StateCommand("import", j.name, dir)
	j.Must(j.submit(""))
	j.Must(os.WriteFile(filepath.Join(j.dir, finishFile), nil, 0o600))
	got, read, want := map[string]int{}, map[string]bool{}, reference()
	j.Await("the last results", func() bool {
		for _, path := range slices.DeleteFunc(j.committed(), func(path string) bool { return read[path] }) {
			text, err := os.ReadFile(path)
			j.Must(err)
			read[path] = true
			for line := range strings.Lines(string(text)) {
				got[strings.TrimSuffix(line, "\n")]++ // What the old job wrote after the export is written again.
			}
		}
		return len(got) >= len(want)
	})
	if i := slices.IndexFunc(want, func(l string) bool { return got[l] == 0 }); i >= 0 {
		t.Errorf("%q is missing", want[i])
	}
	if got[first] != 1 {
		t.Errorf("%q, which precedes the export, was written %d times", first, got[first])
	}
}

// TestTheAdviceAfterALossWorks loses a part of the state for good, which fails an update that would divide it, and halts its rollback.
func TestTheAdviceAfterALossWorks(t *testing.T) {
	for _, remedy := range []string{"import", "rm"} {
		t.Run(remedy, func(t *testing.T) {
			c := rig.Start(t, rig.Options{Supervisors: []string{"one", "two"}, Adjust: func(o *gustcluster.Options) { o.JVMs = gustcluster.NoJVMs }})
			j := submit(t, c, "sums", "with-extra", "-c", "gust.state.copies=0")
			export := t.TempDir()
			j.StateCommand("export", j.name, export)
			j.Lose("two")
			j.awaitProblem("state-recovering", "its newest changes are only on")
			update := make(chan error, 1)
			go func() { update <- j.submit("more-groups", "--update", "-c", "gust.update.drain.secs=1") }()
			j.AwaitEvery(time.Second, "the conversion to wait for the lost state", func() bool { return j.hasProblem("updating", "converting") })
			j.AwaitEvery(time.Second, "the update to fail", func() bool {
				_ = j.TryStateCommand("rm", j.name, "--lost") // Nimbus may have noticed only some of the lost states.
				return len(update) > 0
			})
			failure := <-update
			expectRefusal(t, failure, "or start from scratch with gust state rm sums --all-machines")
			expectRefusal(t, failure, "restore an export with gust state import --force or remove all of its state")

			j.Kill(j.name)
			args := []string{"rm", j.name, "--all-machines"}
			if remedy == "import" {
				args = []string{"import", j.name, export, "--force"}
			}
			j.AwaitEvery(time.Second, "the lost supervisor's session to end", func() bool {
				err := j.TryStateCommand(args...)
				if err != nil && !strings.Contains(err.Error(), "try again later") {
					t.Fatal(err)
				}
				return err == nil
			})
			j.Must(j.submit("with-extra"))
			j.progress()
		})
	}
}
