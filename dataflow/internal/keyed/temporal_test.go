// SPDX-License-Identifier: Apache-2.0

package keyed

import (
	"strconv"
	"strings"
	"testing"

	"github.com/gust-stream/gust/dataflow/internal/progress"
)

func TestALateChangeDoesNotUndoADeletionInSilence(t *testing.T) {
	records, changes, plan := TableJoin(testStage(), keyOf, keyOf, func(r record) bool { return r.Value == 0 }, func(_ record, row *record) string {
		return strconv.FormatBool(row != nil)
	})
	d := newDriver(t, plan, records, changes)
	advance := func(to int64, input ...record) {
		d.consume(input...)
		d.flush()
		d.finish(progress.Before(to))
		d.settle()
		d.checkpoint()
	}
	stale := record{Key: "k", Time: 5, Value: 1, Input: 1}
	advance(20, record{Key: "k", Time: 1, Value: 1, Input: 1}, record{Key: "k", Time: 10, Input: 1})
	d.restart()
	advance(40, stale, record{Key: "k", Time: 30})
	d.expect("false @30")

	advance(deletionMemory + 11)
	for key := range d.store.entries {
		if key[0] == keyPrefix {
			t.Fatal("the deletion is kept for more than a day")
		}
	}
	advance(deletionMemory+12, record{Key: "newer", Time: 10, Value: 1, Input: 1})
	if warning := d.report().Warning; warning != "" {
		t.Fatal(warning)
	}
	for _, key := range []string{"k", "after a restart"} {
		stale.Key = key
		if advance(deletionMemory+12, stale); !strings.Contains(d.report().Warning, "has added a row for the key "+key) {
			t.Fatalf("%s: %q", key, d.report().Warning)
		}
		d.restart()
	}
}
