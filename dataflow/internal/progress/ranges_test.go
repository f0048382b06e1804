// SPDX-License-Identifier: Apache-2.0

package progress

import (
	"testing"

	"pgregory.net/rapid"
)

// drawSet returns a set of the times 0 to 31, and the same set as a bit mask.
func drawSet(t *rapid.T, label string) (r Ranges, mask uint32) {
	mask = rapid.Uint32().Draw(t, label)
	for _, i := range rapid.Permutation(times()).Draw(t, label+" order") {
		if mask>>i&1 == 1 {
			r = r.Union(Between(i, i+1))
		}
	}
	return r, mask
}

func times() (all []int64) {
	for i := range int64(32) {
		all = append(all, i)
	}
	return all
}

func TestSetsAgreeWithBitMasks(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a, maskA := drawSet(t, "a")
		b, maskB := drawSet(t, "b")
		for mask, got := range map[uint32]Ranges{maskA | maskB: a.Union(b), maskA & maskB: a.Intersect(b), maskA &^ maskB: a.Intersect(b.Complement())} {
			for _, i := range times() {
				if got.Contains(i) != (mask>>i&1 == 1) {
					t.Fatalf("%v and %v gave %v, which is wrong at %d", a, b, got, i)
				}
			}
			if again, rest, err := Decode(got.Append(nil)); err != nil || len(rest) > 0 || !again.Equal(got) {
				t.Fatalf("%v was decoded as %v, %v", got, again, err)
			}
		}
		if a.Includes(b) != (maskB&^maskA == 0) || !a.Union(a.Complement()).IsAll() {
			t.Fatalf("wrong inclusion or complement for %v and %v", a, b)
		}
	})
}

func TestFrontierStopsAtTheFirstGap(t *testing.T) {
	live := Between(100, 200)
	if got := live.Frontier(); got != Start {
		t.Errorf("frontier %d, although nothing before 100 is finished", got)
	}
	if got := live.Union(Before(50)).Frontier(); got != 50 {
		t.Errorf("frontier %d, want 50", got)
	}
	if got := live.Union(Before(100)).Frontier(); got != 200 {
		t.Errorf("frontier %d, want 200", got)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(Before(5).Union(Between(7, 9)).Append(nil))
	f.Add([]byte{0xff, 0xff, 0xff, 0xff, 0x0f})
	f.Fuzz(func(t *testing.T, data []byte) {
		if r, _, err := Decode(data); err == nil && !r.Complement().Complement().Equal(r) {
			t.Errorf("accepted %v, which is not in normal form", r)
		}
	})
}
