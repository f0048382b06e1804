// SPDX-License-Identifier: Apache-2.0

package localstate_test

// These tests check that damage to a version or to its backup copy loses nothing, and that writes by others are kept.

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/localstate"
)

// backedUp is a store with a backup copy, whose version 1001 has the id "new".
func backedUp(t *testing.T) *localstate.Store {
	t.Helper()
	s := localstate.NewWithBackup(filepath.Join(t.TempDir(), "state"), at(1000).Now, zap.NewNop())
	testbed.Must(t, s.SetSupervisorID("old"))
	testbed.Must(t, s.SetSupervisorID("new"))
	return s
}

func hasID(t *testing.T, s *localstate.Store, want string) {
	t.Helper()
	if got, err := s.SupervisorID(); got != want || err != nil {
		t.Fatalf("SupervisorID() = %q, %v, not %q", got, err, want)
	}
}

func TestDamageAtEveryByteIsRepaired(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	s := backedUp(t)
	for _, path := range []string{filepath.Join(s.Dir(), "1001"), s.Dir() + localstate.BackupSuffix} {
		whole, err := os.ReadFile(path)
		testbed.Must(t, err)
		for i := range whole {
			flipped := bytes.Clone(whole)
			flipped[i] ^= 2 // which also makes a backup copy of a newer format
			for _, damaged := range [][]byte{flipped, whole[:i]} {
				write(t, path, string(damaged))
				hasID(t, s, "new")
				if now, err := os.ReadFile(path); err != nil || !bytes.Equal(now, whole) {
					t.Fatalf("%s, damaged at %d, is now %q, %v", path, i, now, err)
				}
			}
		}
	}
}

func TestSpareUndoesNothing(t *testing.T) {
	t.Parallel()
	s := backedUp(t)
	other, _ := newStore(s.Dir(), at(2000)) // like Storm, it keeps no backup copy
	testbed.Must(t, other.SetSupervisorID("Storm's"))
	hasID(t, s, "Storm's")
	write(t, filepath.Join(s.Dir(), "2000"), "") // it has a backup copy since it was read
	hasID(t, s, "Storm's")

	testbed.Must(t, os.RemoveAll(s.Dir()))
	hasID(t, s, "")
	other, _ = newStore(s.Dir(), at(500))
	testbed.Must(t, other.SetSupervisorID("by a clock set back"))
	hasID(t, s, "by a clock set back")
}
