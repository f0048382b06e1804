// SPDX-License-Identifier: Apache-2.0

package keyed

import (
	"fmt"
	"testing"
)

func TestOnlyEvictedKeysAreReadFromTheStore(t *testing.T) {
	const keys = 1000
	d := counter(t, testStage(), ProcessOptions{})
	d.memory = 100_000
	round := func(prefix string, count int) (reads int) {
		before := d.store.reads
		var records []record
		var results []string
		for i := range keys {
			records, results = append(records, record{Key: fmt.Sprint(prefix, i)}), append(results, fmt.Sprint(prefix, i, " ", count, " @0"))
		}
		d.give(records...)
		d.expect(results...)
		d.checkpoint()
		d.settle()
		return d.store.reads - before
	}
	round("old", 1)
	if reads := round("new", 1); reads > keys/20 {
		t.Errorf("%d new keys caused %d reads", keys, reads)
	}
	if reads := round("old", 2); reads != keys {
		t.Errorf("%d evicted keys caused %d reads", keys, reads)
	}
	// The filter is not stored, so it says nothing about the keys from before a restart.
	d.restart()
	round("old", 3)
	round("new", 2)
}
