// SPDX-License-Identifier: Apache-2.0

package codec

import (
	"math/rand/v2"
	"reflect"
	"strconv"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/format/statetype"
)

type oldTree struct {
	Dropped  *oldLeaf
	Small    int8
	Leaves   map[uint16]*oldLeaf
	Children []oldTree
	Pair     [2]float32
	Code     string
	Bytes    []byte
}

type oldLeaf struct {
	When time.Time
	N    uint32
}

type newTree struct {
	Code     code
	Children []newTree
	Added    bool
	Pair     [2]float64
	Leaves   map[int]*newLeaf
	Small    int64
	Bytes    []int16
}

type newLeaf struct {
	N    int64
	When time.Time
}

type code struct{ Number int }

// trees returns a random value of each type with the same meaning. Its leaves come from a small pool, so they are shared.
func trees(r *rand.Rand, old []*oldLeaf, next []*newLeaf, depth int) (a oldTree, b newTree) {
	a = oldTree{Dropped: old[r.IntN(len(old))], Small: int8(r.Int()), Pair: [2]float32{r.Float32(), -1}, Code: strconv.Itoa(depth), Bytes: []byte{200}}
	b = newTree{Small: int64(a.Small), Pair: [2]float64{float64(a.Pair[0]), -1}, Code: code{depth}, Bytes: []int16{200}}
	if count := r.IntN(4); count > 0 {
		a.Leaves, b.Leaves = map[uint16]*oldLeaf{}, map[int]*newLeaf{}
		for key := range count - 1 {
			i := r.IntN(len(old))
			a.Leaves[uint16(key)], b.Leaves[key] = old[i], next[i]
		}
	}
	for range r.IntN(depth + 1) {
		x, y := trees(r, old, next, depth-1)
		a.Children, b.Children = append(a.Children, x), append(b.Children, y)
	}
	return a, b
}

func treeConverter(tb testing.TB) (Codec[oldTree], func(dst, src []byte) (out, rest []byte, err error)) {
	tb.Helper()
	old, _ := For[oldTree]()
	stored, err := statetype.Parse(old.Signature)
	if err != nil {
		tb.Fatal(err)
	}
	m, _ := NewMigration(func(text string) (code, error) {
		n, err := strconv.Atoi(text)
		return code{n}, err
	})
	convert, err := Converter[newTree](stored, []Migration{m})
	if err != nil {
		tb.Fatal(err)
	}
	return old, convert
}

// Equal encodings also show that the same pointers are shared.
func TestConvertedValuesHaveTheEncodingOfTheNewType(t *testing.T) {
	t.Parallel()
	old, convert := treeConverter(t)
	next, _ := For[newTree]()
	oldLeaves, newLeaves := []*oldLeaf{nil}, []*newLeaf{nil}
	for n := range int64(3) {
		when := time.Unix(n, 5).In(time.FixedZone("x", 60))
		oldLeaves, newLeaves = append(oldLeaves, &oldLeaf{when, uint32(n) << 30}), append(newLeaves, &newLeaf{n << 30, when})
	}
	for seed := range uint64(500) {
		a, b := trees(rand.New(rand.NewPCG(seed, 1)), oldLeaves, newLeaves, 3)
		data, _ := old.Append(nil, &a)
		want, _ := next.Append(nil, &b)
		if got, rest, err := convert(nil, append(data, 7)); err != nil || !reflect.DeepEqual(got, want) || len(rest) != 1 {
			t.Fatalf("seed %d: got %x and %v with %d bytes left, want %x", seed, got, err, len(rest), want)
		}
		if _, _, err := convert(nil, data[:int(seed)%len(data)]); err == nil {
			t.Fatalf("seed %d: a part of the value was accepted", seed)
		}
	}
}

func FuzzConvert(f *testing.F) {
	old, convert := treeConverter(f)
	a, _ := trees(rand.New(rand.NewPCG(1, 1)), []*oldLeaf{{}}, []*newLeaf{{}}, 3)
	data, _ := old.Append(nil, &a)
	f.Add(data)
	next, _ := For[newTree]()
	f.Fuzz(func(t *testing.T, data []byte) {
		if out, _, err := convert(nil, data); err == nil {
			if _, err := next.Decode(out, new(newTree)); err != nil {
				t.Fatal(err)
			}
		}
	})
}
