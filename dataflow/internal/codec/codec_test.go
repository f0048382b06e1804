// SPDX-License-Identifier: Apache-2.0

package codec

import (
	"bytes"
	"encoding/hex"
	"errors"
	"net/netip"
	"reflect"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
)

type everything struct {
	Flag    bool
	Small   int8
	Medium  uint16
	Large   int64
	Ratio   float32
	Exact   float64
	Name    string
	ID      [3]byte
	Pairs   [2]int32
	Data    []byte
	Words   []string
	Counts  map[string][]int
	Set     map[int]struct{}
	Perhaps *struct{ N uint }
}

type tree struct {
	value    int
	children []tree
	next     *tree
}

type stamped struct {
	time.Time
	Address netip.Addr
}

func codecOf[T any](t interface{ Fatal(...any) }) Codec[T] {
	c, err := For[T]()
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// roundTrip checks that a value survives, that what the target held does not, and that every truncation is refused.
func roundTrip[T any](t interface{ Fatal(...any) }, want, got T) []byte {
	c := codecOf[T](t)
	encoded, err := c.Append(nil, &want)
	if err != nil {
		t.Fatal(err)
	}
	src := append(bytes.Clone(encoded), "rest"...)
	rest, err := c.Decode(src, &got)
	if err != nil || string(rest) != "rest" {
		t.Fatal("decoding left", rest, err)
	}
	clear(src)
	if !reflect.DeepEqual(got, want) {
		t.Fatal("got", got, "want", want)
	}
	if again, _ := c.AppendAll(nil, []T{got}); !bytes.Equal(again, encoded) {
		t.Fatal("equal values have different encodings")
	}
	for n := range encoded {
		if _, err := c.DecodeAll(encoded[:n], make([]T, 1)); err == nil {
			t.Fatal("accepted the first", n, "of", len(encoded), "bytes")
		}
	}
	return encoded
}

func TestRandomValuesSurvive(t *testing.T) {
	values := rapid.Make[everything]()
	rapid.Check(t, func(t *rapid.T) { roundTrip(t, values.Draw(t, "value"), values.Draw(t, "previous")) })
}

func TestSpecialTypesSurvive(t *testing.T) {
	roundTrip(t, tree{1, []tree{{value: 2}, {children: []tree{}}}, &tree{value: 3}}, tree{})
	roundTrip(t, stamped{time.Unix(1, 2).UTC(), netip.MustParseAddr("192.0.2.1")}, stamped{})
	roundTrip(t, []time.Time{{}, time.UnixMilli(-5), time.Unix(1<<40, 7).In(time.FixedZone("", 5400))}, nil)
	roundTrip(t, []complex128{1 + 2i}, nil)
	roundTrip(t, strings.Split(strings.Repeat("abc", 50), ""), nil)
	roundTrip(t, map[struct{}]*struct{}{{}: {}}, nil)
}

func TestStoredFormatsDoNotChange(t *testing.T) {
	value := everything{
		true, -1, 300, -2, 1, 2, "hi", [3]byte{1, 2, 3}, [2]int32{1, -1}, []byte{9}, []string{}, map[string][]int{"b": nil, "a": {1}}, nil, &struct{ N uint }{5},
	}
	const want = "01ffac02030000803f0000000000000040026869010203020102090103016102020162" + "00000205"
	if got := hex.EncodeToString(roundTrip(t, value, everything{})); got != want {
		t.Errorf("encoding %s, want %s", got, want)
	}
	if got := hex.EncodeToString(roundTrip(t, time.Unix(3, 1).UTC(), time.Time{})); got != "0603" {
		t.Errorf("encoding of a time %s", got)
	}
	if got := codecOf[tree](t).Signature + codecOf[stamped](t).Signature; got != "{value int; children []^0; next *^0}{Time time; Address binary}" {
		t.Errorf("signatures %s", got)
	}
	wantHashes := [...]uint64{0xe220a8397b1dcdaf, 0x37e2cad4e004f963, 0x91f8eb5bffa5617a}
	type key struct {
		Region string
		Shop   int32
		ID     [2]byte
	}
	if got, want := [...]uint64{hashOf(t, int64(0)), hashOf(t, "a"), hashOf(t, key{"a", -1, [2]byte{1, 2}})}, wantHashes; got != want {
		t.Errorf("hashes %#x, want %#x", got, want)
	}
}

func hashOf[K comparable](t *testing.T, key K) uint64 {
	t.Helper()
	hash, err := Hasher[K]()
	if err != nil {
		t.Fatal(err)
	}
	if n := testing.AllocsPerRun(10, func() { hash(key) }); n > 0 {
		t.Errorf("hashing a %T allocates", key)
	}
	return hash(key)
}

func TestConsecutiveKeysSpreadEvenly(t *testing.T) {
	hash, _ := Hasher[int32]()
	var counts [7]int
	for key := range int32(70000) {
		counts[Group(hash(key), len(counts))]++
	}
	for group, n := range counts {
		if n < 9500 || n > 10500 {
			t.Errorf("key group %d has %d of 70000 keys", group, n)
		}
	}
}

func TestRefusalsNameTheField(t *testing.T) {
	_, encoding := For[[]struct{ Inner struct{ Payload any } }]()
	_, float := Hasher[struct{ Price float64 }]()
	_, instant := Hasher[struct{ Day time.Time }]()
	for want, err := range map[string]error{"field Inner: field Payload": encoding, "field Price": float, "UnixMilli": instant} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v lacks %q", err, want)
		}
	}
}

func TestCyclesAndHugeCountsAreErrors(t *testing.T) {
	c, loop := codecOf[tree](t), &tree{}
	loop.next = loop
	if _, err := c.Append(nil, loop); !errors.Is(err, errDepth) {
		t.Errorf("a cycle gave %v", err)
	}
	if size := c.Size(loop); size < 80 {
		t.Errorf("a cycle has the size %d", size)
	}
	for _, src := range [][]byte{{0, 0xff, 0xff, 0xff, 0xff, 0x07}, bytes.Repeat([]byte{0, 0, 2}, 2*maxDepth)} {
		if _, err := c.Decode(src, loop); !errors.Is(err, ErrMalformed) {
			t.Errorf("%d bad bytes gave %v", len(src), err)
		}
	}
}

func TestSizeCountsWhatIsPointedTo(t *testing.T) {
	words := []string{strings.Repeat("a", 1000), "b"}
	if got := codecOf[[]string](t).Size(&words); got != 24+2*16+1001 {
		t.Errorf("size %d", got)
	}
	if codecOf[[]string](t).Flat || !codecOf[struct{ A [2]float64 }](t).Flat {
		t.Error("wrong Flat")
	}
}

func FuzzDecode(f *testing.F) {
	type all struct {
		A everything
		B tree
		C stamped
	}
	c := codecOf[all](f)
	seed, _ := c.Append(nil, &all{A: everything{Counts: map[string][]int{"a": {1}}}, B: tree{next: &tree{}}})
	f.Add(seed)
	f.Fuzz(func(t *testing.T, data []byte) {
		var value all
		if _, err := c.Decode(data, &value); err != nil {
			return
		}
		encoded, err := c.Append(nil, &value)
		if err != nil {
			t.Fatal(err)
		}
		if rest, err := c.Decode(encoded, &value); err != nil || len(rest) > 0 {
			t.Fatalf("a decoded value does not survive: %v", err)
		}
	})
}

func TestBatchesEqualSingleValues(t *testing.T) {
	t.Parallel()
	numbers := []int64{0, -1, 63, 64, 1 << 40, -1 << 63}
	c, _ := For[int64]()
	hash, _ := Hasher[int64]()
	hashes := make([]uint64, len(numbers))
	HashAll(hash, numbers, hashes)
	var single []byte
	for i, n := range numbers {
		if single, _ = c.Append(single, &numbers[i]); hashes[i] != hash(n) {
			t.Errorf("%d has the hash %x in a batch, but %x alone", n, hashes[i], hash(n))
		}
	}
	if all, err := c.AppendAll(nil, numbers); err != nil || string(all) != string(single) {
		t.Errorf("the batch is %x with the error %v, want %x", all, err, single)
	}
}
