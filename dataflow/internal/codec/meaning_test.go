// SPDX-License-Identifier: Apache-2.0

package codec

// This file tests that a value means the same after decoding.

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"math/rand" //nolint:depguard // testing/quick takes this generator
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/quick"
	"time"
	_ "time/tzdata"
)

func decoded[T any](t *testing.T, value T) (got T) {
	t.Helper()
	if _, err := codecOf[T](t).Decode(roundTrip(t, value, got), &got); err != nil {
		t.Fatal(err)
	}
	return got
}

func TestTimesKeepTheirZones(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	for _, zone := range []*time.Location{berlin, time.FixedZone("CET", 3600)} {
		day := time.Date(2026, 3, 27, 0, 0, 0, 0, zone)
		if got, want := decoded(t, day).AddDate(0, 0, 5), day.AddDate(0, 0, 5); got.String() != want.String() {
			t.Errorf("got %v, want %v", got, want)
		}
		if _, err := codecOf[map[time.Time]int](t).Append(nil, &map[time.Time]int{day: 1}); !strings.Contains(fmt.Sprint(err), "UTC or UnixMilli") {
			t.Errorf("a key in %v gave %v", zone, err)
		}
		decoded(t, map[time.Time]int{day.UTC(): 1})
	}
	if got := hex.EncodeToString(roundTrip(t, time.Unix(3, 1).In(time.FixedZone("", 60)), time.Time{})); got != "060578" {
		t.Errorf("a fixed zone has the encoding %s", got)
	}
}

func TestSharedReferencesStayShared(t *testing.T) {
	type state struct {
		A, B    map[string]*int
		Current *int
		Values  []int
	}
	m := map[string]*int{"a": new(1), "b": new(1), "c": new(1)}
	got := decoded(t, state{m, m, m["b"], []int{1, 2}})
	if got.A["d"] = nil; got.Current != got.A["b"] || got.Current == got.A["a"] || len(got.B) != 4 {
		t.Errorf("got %v", got)
	}
	check := codecOf[state](t).Checker()
	if err := check(&got); err != nil {
		t.Error(err)
	}
	if got.Current = &got.Values[1]; check(&got) == nil {
		t.Error("a pointer to an element was accepted")
	}
}

func generateType(rng *rand.Rand, depth int) reflect.Type {
	if depth == 0 {
		return reflect.TypeOf([]any{false, int8(0), uint32(0), 0, "", 0.5}[rng.Intn(6)])
	}
	part := generateType(rng, depth-1)
	return []reflect.Type{
		reflect.PointerTo(part), reflect.SliceOf(part), reflect.ArrayOf(2, part), reflect.MapOf(generateType(rng, 0), part),
		reflect.StructOf([]reflect.StructField{{Name: "A", Type: part}, {Name: "B", Type: generateType(rng, depth-1)}}),
	}[rng.Intn(5)]
}

func TestGeneratedTypesSurvive(t *testing.T) {
	rng := rand.New(rand.NewSource(1))
	for range 200 {
		value, _ := quick.Value(generateType(rng, 3), rng)
		pair := reflect.ArrayOf(2, value.Type())
		want, got := reflect.New(pair), reflect.New(pair)
		want.Elem().Index(0).Set(value)
		want.Elem().Index(1).Set(value)
		c, err := deriver{}.derive(pair)
		if err != nil {
			t.Fatal(err)
		}
		data, err := tracking(c).append(nil, want.UnsafePointer(), level{})
		if err == nil {
			data, err = tracking(c).decode(data, got.UnsafePointer(), level{})
		}
		if err != nil || len(data) > 0 || !reflect.DeepEqual(got.Interface(), want.Interface()) {
			t.Fatalf("a %v does not survive: %v", pair, err)
		}
	}
}

func TestAListBehavesLikeASlice(t *testing.T) {
	var list List[int]
	var want []int
	lists, plain, rng := codecOf[List[int]](t), codecOf[[]int](t), rand.New(rand.NewSource(1))
	for step := 0; step < 10_000 || len(want) > 0; step++ {
		n := rng.Intn(4000)
		i, found := slices.BinarySearch(want, n)
		switch p := list.Search(func(v *int) bool { return *v >= n }); {
		case found || step >= 10_000 && i < len(want):
			if next := list.At(list.Next(p)); i+1 < len(want) && *next != want[i+1] {
				t.Fatalf("%d follows %d", *next, want[i])
			}
			list.Delete(p)
			want = slices.Delete(want, i, i+1)
		case step < 10_000:
			if want = slices.Insert(want, i, n); *list.Insert(p, n) != n || len(*list.chunk(p.chunk)) > maxChunk {
				t.Fatalf("step %d returns another element, or leaves a long chunk", step)
			}
		default:
			list.Delete(Place{})
			want = want[1:]
		}
		if step%700 == 0 || len(want) == 0 {
			got, _ := lists.Append(nil, &list)
			data, _ := plain.Append(nil, &want)
			if _, err := lists.Decode(data, &list); err != nil || !bytes.Equal(got, data) {
				t.Fatalf("the list differs at step %d: %v", step, err)
			}
		}
	}
}
