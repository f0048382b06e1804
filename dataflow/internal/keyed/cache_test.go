// SPDX-License-Identifier: Apache-2.0

package keyed

import (
	"fmt"
	"slices"
	"testing"
	"unsafe"
)

func TestOnlyEvictedAndRestoredKeysAreReadFromTheStore(t *testing.T) {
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
	d.restart()
	for range 4 { // each step puts a page of the store's keys into the filter
		d.step()
	}
	if reads := round("newer", 1); reads > keys/20 {
		t.Errorf("after a restart, %d new keys caused %d reads", keys, reads)
	}
	round("old", 3)
	round("new", 2)
}

func TestUncachedKeysAreAnnouncedTogetherAfterAnOpenFromTheCatalog(t *testing.T) {
	d := counter(t, testStage(), ProcessOptions{})
	d.give(record{Key: "a"}, record{Key: "b"}, record{Key: "c"})
	d.expect("a 1 @0", "b 1 @0", "c 1 @0")
	d.checkpoint()
	d.restart()
	d.give(record{Key: "a"})
	d.give(record{Key: "a"}, record{Key: "b"}, record{Key: "c"})
	d.expect("a 2 @0", "a 3 @0", "b 2 @0", "c 2 @0")
	if want := [][]string{{"k\x01a"}, {"k\x01b", "k\x01c"}}; !slices.EqualFunc(d.store.announced, want, slices.Equal) {
		t.Errorf("announced %q, want %q", d.store.announced, want)
	}
}

func TestEvictionFreesTheMemoryOfABurst(t *testing.T) {
	d := counter(t, testStage(), ProcessOptions{})
	d.memory = 100_000
	var records []record
	var results []string
	for i := range 20_000 { // Until the checkpoint, none of them can be evicted.
		records, results = append(records, record{Key: fmt.Sprint("k", i)}), append(results, fmt.Sprint("k", i, " 1 @0"))
	}
	d.give(records...)
	d.expect(results...)
	d.checkpoint()
	d.settle()
	operator, _ := d.operator.(*process[string, record, int])
	entries := operator.entries
	if kept := int64(cap(entries)) * int64(unsafe.Sizeof(entries[0])); kept > 2*d.memory {
		t.Errorf("the cache keeps %d bytes, and its share is %d", kept, d.memory)
	}
}

// lossyKey loses a field when it is stored.
type lossyKey struct{ ID, Derived uint8 }

func (k *lossyKey) MarshalBinary() ([]byte, error) { return []byte{k.ID}, nil }

func (k *lossyKey) UnmarshalBinary(data []byte) error {
	k.ID = data[0]
	return nil
}

func TestKeysThatEncodeThemselvesAreAlwaysReadAfterARestore(t *testing.T) {
	c := cache[[1]lossyKey, int]{stage: NewStage[[1]lossyKey]("test", nil)}
	name, err := c.nameOf([1]lossyKey{{1, 2}})
	if c.restoreKey(name[1:]); err != nil || !c.unfiltered {
		t.Errorf("the cache trusts its filter, with the error %v", err)
	}
}
