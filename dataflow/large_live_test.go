// SPDX-License-Identifier: Apache-2.0

//go:build live

package dataflow

// This file tests that keys and values work up to their limits, and that larger ones are refused with the limit.

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// sized is a record that stands for a key and a value of so many bytes.
type sized struct{ Key, Value int }

func (r sized) key() string { return strings.Repeat("k", r.Key) }

func TestLargeStateIsKeptOrRefused(t *testing.T) {
	// Each run emits the sizes that the key's state had before. A run's source has a new name, so that it is read again.
	run := func(dir, source string, records ...sized) ([]int, error) {
		df := New("job")
		df.KeyGroups, df.CheckpointTimeout = 1, 10*time.Minute
		if source != "first" {
			df.Removed = []string{"first"}
		}
		byKey := KeyBy(From(df, source, Slice(records), Tasks(1)), sized.key)
		got := rigCollect(Process(byKey, "keep", ProcessFunction[string, sized, string, int]{
			OnRecord: func(c *ProcessContext[string, string, int], r sized) {
				c.Emit(len(*c.State()))
				*c.State() = strings.Repeat("v", r.Value)
			},
		}), "out")
		err := df.Run(t.Context(), RunOptions{StateDir: dir})
		return *got, err
	}
	const key, value = 32<<10 - 4, 64<<20 - 100
	dir := t.TempDir()
	if _, err := run(dir, "first", sized{key, value}); err != nil {
		t.Fatal(err)
	}
	if got, err := run(dir, "second", sized{key, 0}); err != nil || len(got) != 1 || got[0] != value {
		t.Errorf("the next run found %v bytes: %v", got, err)
	}
	_, err := run("", "first", sized{32 << 10, 1})
	rigFails(t, err, `"keep"`, "less than 32768")
	_, err = run("", "first", sized{1, 64 << 20})
	rigFails(t, err, `"keep"`, "at most 64 MiB")
	_, err = run("", "first", sized{1, 1}, sized{2, value}, sized{3, value}, sized{4, value}, sized{5, value}, sized{6, value})
	if err != nil { // The records may also be divided among several checkpoints.
		rigFails(t, err, `"keep"`, "256 MiB")
	}
}

func TestWindowsHaveLargeKeys(t *testing.T) {
	df := New("job")
	df.CheckpointInterval = time.Millisecond
	in := From(df, "in", Slice([]sized{{Key: 8 << 20}, {Key: 8 << 20}}), EventTime(func(sized) time.Time { return time.Unix(1, 0) }, 0))
	counts := Aggregate(KeyBy(in, sized.key), "count", Tumbling(time.Hour), Count[sized]())
	got := rigCollect(Map(counts, func(r Result[string, int64]) sized { return sized{len(r.Key), int(r.Value)} }), "out")
	if err := df.Run(t.Context(), RunOptions{}); err != nil {
		t.Fatal(err)
	}
	rigEqual(t, *got, []sized{{8 << 20, 2}})
}

func TestLargeRecordsCrossWorkersOrAreRefused(t *testing.T) {
	send := func(size int) (received int, err error) {
		synctest.Test(t, func(t *testing.T) {
			df := New("job")
			To(From(df, "in", Slice([]string{strings.Repeat("x", size)})), "out", Func(func(text string) error {
				received = len(text)
				return nil
			}))
			err = runApart(t, df)
		})
		return received, err
	}
	if got, err := send(64<<20 - 100); err != nil || got != 64<<20-100 {
		t.Errorf("%d bytes have arrived: %v", got, err)
	}
	_, err := send(64 << 20)
	rigFails(t, err, `"in"`, "at most 64 MiB")
}
