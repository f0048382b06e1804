// SPDX-License-Identifier: Apache-2.0

// This file tests when the files of an abandoned export are deleted.

package backup

import (
	"testing"
	"time"
)

func TestOnlyOldLeftoversAreDeletedWithoutALock(t *testing.T) {
	t.Parallel()
	store := newMemory()
	old := partName(newID(time.Now().Add(-leftoverAge-time.Hour), ""), 1)
	recent := partName(newID(time.Now().Add(-leftoverAge+time.Hour), ""), 1)
	for _, name := range []string{old, recent} {
		noError(t, store.Put(t.Context(), name, []byte("x")))
	}
	c, err := ReadCatalog(t.Context(), store)
	noError(t, err)
	noError(t, c.sweep(t.Context(), false, nil))
	if files := listing(t, store); len(files) != 1 || files[recent] == 0 {
		t.Errorf("the files are %v, want only %s", files, recent)
	}
}
