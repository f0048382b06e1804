// SPDX-License-Identifier: Apache-2.0

// This file tests that keyed state is never opened under another supervisor's id.

package supervisor

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/localstate"
)

func TestIDLastsAsLongAsKeyedState(t *testing.T) {
	t.Parallel()
	site := newSite(t, 1, nil)
	idAfterRemoving := func(dirs ...string) string {
		for _, dir := range dirs {
			site.ok(os.RemoveAll(filepath.Join(site.layout().Local, dir)))
		}
		sup, stop := site.start(nil)
		defer stop()
		return sup.ID()
	}
	first := idAfterRemoving()
	// The second case is the first start after an upgrade, and the last one needs the copy that this start makes.
	for _, dir := range []string{"supervisor", filepath.Join("state", stateIDDir), "supervisor"} {
		if id := idAfterRemoving(dir); id != first {
			t.Errorf("without %s the id is %s, want %s", dir, id, first)
		}
	}
	if id := idAfterRemoving("supervisor", "state"); id == first {
		t.Errorf("the id %s has outlasted both directories", id)
	}
}

func TestKeyedStateOfAnotherSupervisorIsRefused(t *testing.T) {
	t.Parallel()
	layout, state := localstate.Layout{Local: t.TempDir()}, filepath.Join(t.TempDir(), "state")
	holder, err := loadID(localstate.Layout{Local: t.TempDir()}, state, zap.NewNop())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := loadID(layout, "", zap.NewNop()); err != nil {
		t.Fatal(err)
	}
	if _, err := loadID(layout, state, zap.NewNop()); err == nil || !strings.Contains(err.Error(), "belongs to supervisor "+holder) {
		t.Fatalf("got %v, want a refusal that names %s", err, holder)
	}
	if err := os.RemoveAll(layout.ID()); err != nil { // as the refusal advises
		t.Fatal(err)
	}
	if id, err := loadID(layout, state, zap.NewNop()); id != holder || err != nil {
		t.Errorf("got %q and %v, want %s", id, err, holder)
	}
}

func TestUnreadableCopyOfTheID(t *testing.T) {
	t.Parallel()
	layout, state := localstate.Layout{Local: t.TempDir()}, filepath.Join(t.TempDir(), "state")
	first, err := loadID(layout, state, zap.NewNop())
	if err != nil {
		t.Fatal(err)
	}
	versions, _ := filepath.Glob(filepath.Join(state, stateIDDir, "*[0-9]")) // the pattern is good
	for _, path := range append(versions, filepath.Join(state, stateIDDir+localstate.BackupSuffix)) {
		if err := os.WriteFile(path, []byte("damaged"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	withoutID := localstate.Layout{Local: t.TempDir()}
	if id, err := loadID(withoutID, state, zap.NewNop()); err == nil {
		t.Fatalf("keyed state of an unknown supervisor was given to %s", id)
	}
	for _, l := range []localstate.Layout{layout, withoutID} { // The first one repairs the copy.
		if id, err := loadID(l, state, zap.NewNop()); id != first || err != nil {
			t.Errorf("got %q and %v, want %s", id, err, first)
		}
	}
}
