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

	"github.com/gust-stream/gust/compat-tests/e2e/dataflow/rig"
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
