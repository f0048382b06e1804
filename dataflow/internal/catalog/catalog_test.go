// SPDX-License-Identifier: Apache-2.0

package catalog

// This file compares a catalog with a scan of its state, under generated checkpoints.

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/stateapi"
)

type state map[string]string

func (s state) Get(dst, key []byte) ([]byte, bool, error) {
	value, found := s[string(key)]
	return append(dst, value...), found, nil
}

func (s state) commit(t *testing.T, changes *stateapi.Batch) {
	t.Helper()
	err := stateapi.Operations(changes.Bytes(), func(op byte, key, value []byte) error {
		delete(s, string(key))
		if op == stateapi.OpPut {
			s[string(key)] = string(value)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func isListed(key []byte) bool { return key[0] == 's' }

func line(head string, size int) string {
	return fmt.Sprint(head[:min(len(head), HeadBytes)], " ", size)
}

// open returns a catalog as an operator's open leaves it, and checks the stored one if that is valid.
func (s state) open(t *testing.T, stamp string) (c *Catalog, valid bool) {
	t.Helper()
	c = New(isListed)
	got := map[string]string{}
	want := map[string]string{}
	valid, err := c.Load(s, []byte(stamp), func(key, head []byte, size int) error {
		got[string(key)] = line(string(head), size)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for key, value := range s {
		if !valid {
			c.Add([]byte(key), []byte(value))
		} else if isListed([]byte(key)) {
			want[key] = line(value, len(value))
		}
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Fatalf("the catalog differs from a scan (-scan +catalog):\n%s", diff)
	}
	return c, valid
}

func TestACatalogEqualsAScan(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	s := state{}
	c, _ := s.open(t, "")
	for checkpoint := range 120 {
		var changes stateapi.Batch
		shrinks := checkpoint/30%2 == 1
		for range 300 {
			key := fmt.Appendf(nil, "%c%d", "sk"[random.IntN(2)], random.IntN(1000))
			if shrinks || random.IntN(4) == 0 {
				changes.Delete(key)
			} else {
				changes.Put(key, []byte(strings.Repeat(strconv.Itoa(checkpoint), random.IntN(30))))
			}
		}
		// Some checkpoints are written by a build without catalogs.
		stamp := strconv.Itoa(checkpoint)
		follows := checkpoint%7 != 3
		if follows {
			if err := c.Follow(&changes, []byte(stamp)); err != nil {
				t.Fatal(err)
			}
		}
		s.commit(t, &changes)
		again, valid := s.open(t, stamp)
		if valid != follows {
			t.Fatalf("the catalog of checkpoint %d is valid: %v", checkpoint, valid)
		}
		if !follows || checkpoint%5 == 0 {
			c = again
		}
	}
	var changes stateapi.Batch
	for key := range s {
		if !Owns([]byte(key)) {
			changes.Delete([]byte(key))
		}
	}
	if err := c.Follow(&changes, nil); err != nil {
		t.Fatal(err)
	}
	s.commit(t, &changes)
	if len(s) != 1 {
		t.Errorf("an empty state still has %d entries", len(s))
	}
}

func FuzzLoad(f *testing.F) {
	s := state{}
	c := New(isListed)
	var changes stateapi.Batch
	changes.Put([]byte("s1"), []byte("value"))
	if err := c.Follow(&changes, []byte("stamp")); err != nil {
		f.Fatal(err)
	}
	_ = stateapi.Operations(changes.Bytes(), func(_ byte, key, value []byte) error {
		s[string(key)] = string(value)
		return nil
	})
	root := s[prefix]
	chunk := s[string(chunkKey(0))]
	f.Add(root, chunk)
	f.Add(root, chunk[:len(chunk)-1])
	f.Add("\x02"+root[1:], chunk)
	f.Add("\x01\xff\xff\xff\xff\x7fstamp", chunk)
	f.Fuzz(func(t *testing.T, root, chunk string) {
		damaged := maps.Clone(s)
		damaged[prefix] = root
		damaged[string(chunkKey(0))] = chunk
		_, _ = New(isListed).Load(damaged, []byte("stamp"), func(key, head []byte, size int) error {
			if len(key) == 0 || len(head) != min(size, HeadBytes) {
				t.Errorf("the key %q has a head of %d bytes, and %d in all", key, len(head), size)
			}
			return nil
		})
	})
}
