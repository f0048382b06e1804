// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file compares the format JSON with package encoding/json on generated input, and tests its additions.

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"
)

type jsonSample struct {
	S    string
	I    int64
	Tiny int8 `json:"k,omitempty"`
	U    uint64
	W    uint16
	M    int32
	F    float32
	D    float64
	B    bool
	T    time.Time
	N    json.Number
	R    json.RawMessage
	P    *int
	A    any
	L    []int
	O    struct{ S, I string }
}

func generateObject(rng *rand.Rand, depth int) string {
	names := strings.Fields(`s S i k K \u212a u w m f d b t n r p a l o o o other Tiny é a_name_of_many_letters`)
	values := strings.Fields(`"" "a" "0123456789abcdef" "0123456\"89,}" "012345é789" "\ud83d" "2026-01-01T00:00:00+01:00" 0 -0 1 -1 128 -128 -129 65536 2147483648 1.5 1e2 1e40 01 1.
		-999999999999999999 9223372036854775807 9223372036854775808 89014103211118510720 true false null null [] [1,2] {}`)
	members := make([]string, 1+rng.IntN(3))
	for i := range members {
		value := values[rng.IntN(len(values))]
		if depth > 0 && rng.IntN(5) == 0 {
			value = generateObject(rng, depth-1)
		}
		members[i] = `"` + names[rng.IntN(len(names))] + `":` + value
	}
	return "{" + strings.Join(members, ",") + "}"
}

func compareJSON(t *testing.T, format Format[jsonSample], data []byte) {
	t.Helper()
	var got, want jsonSample
	own, _ := format.(*jsonFormat[jsonSample])
	err := own.decode(data, &got)
	if _, isDoubt := errors.AsType[doubtError](err); isDoubt {
		if !utf8.Valid(data) || bytes.Contains(data, []byte("payload")) {
			return
		}
		err = nil
	} else if !utf8.Valid(data) && err != nil { // The error may name a character that was taken for Latin-1.
		data, _ = repairText(data)
	}
	if wantErr := json.Unmarshal(data, &want); fmt.Sprint(err) != fmt.Sprint(wantErr) || !reflect.DeepEqual(got, want) {
		t.Fatalf("%q gives %+v and %v, want %+v and %v", data, got, err, want, wantErr)
	}
}

func TestJSONOnGeneratedInput(t *testing.T) {
	const noise = " \n\x00\xff\"\\,:{}[]0-.e"
	rng, format := rand.New(rand.NewPCG(1, 2)), JSON[jsonSample]()
	rigEqual(t, jsonObjectOf(reflect.TypeFor[jsonSample]()) != nil, true)
	for i := range 25_000 {
		data := []byte(generateObject(rng, 2))
		at := rng.IntN(len(data) + 1)
		if i%4 == 0 { // so that it expects this record's members, and then meets them with faults
			if format = JSON[jsonSample](); i%8 == 0 {
				own, _ := format.(*jsonFormat[jsonSample])
				format = own.ForSplit()
			}
			compareJSON(t, format, data)
		}
		compareJSON(t, format, data)
		compareJSON(t, format, slices.Concat(data[:at], []byte{noise[rng.IntN(len(noise))]}, data[min(at+1, len(data)):]))
		compareJSON(t, format, data[:at])
		compareJSON(t, format, slices.Insert(data, at, noise[rng.IntN(len(noise))]))
	}
}

func TestJSONFollowsAChangeOfTheMembers(t *testing.T) {
	format, _ := JSON[jsonSample]().(*jsonFormat[jsonSample])
	compareJSON(t, format, []byte(`{"s":"a","i":1}`))
	changed := []byte(`{"i": 2, "other":3}`)
	for range 1_000_000 {
		rigEqual(t, format.Decode(changed, new(jsonSample)), nil)
		if expected := *format.object.expected.Load(); expected[0].text+expected[1].text == `{"i":, "other":` {
			compareJSON(t, format, changed)
			return
		}
	}
	t.Error("it still expects the old members")
}

func FuzzJSON(f *testing.F) {
	format := JSON[jsonSample]()
	f.Add([]byte(`{"s":"a","i":1,"o":{"s":"b"},"l":[1]}`))
	f.Fuzz(func(t *testing.T, data []byte) { compareJSON(t, format, data) })
}

func TestJSONReadsDurationsAsStrings(t *testing.T) {
	type laps struct{ Laps []time.Duration }
	for _, n := range []int{2, 2 * maxRewrites} {
		var got laps
		rigEqual(t, JSON[laps]().Decode([]byte(`{"laps": [`+strings.Repeat(`"1.5µs" , `, n)+`1500]}`), &got), nil)
		rigEqual(t, got.Laps, slices.Repeat([]time.Duration{1500}, n+1))
		rigFails(t, JSON[laps]().Decode([]byte(`{"laps": [`+strings.Repeat(`"1s", `, n)+`25000000000000000000]}`), &got), "25000000000000000000")
	}
}

func TestJSONNamesTheKeyOfAResult(t *testing.T) {
	type visit struct{ user string }
	format, result := JSON[Result[visit, float64]](), Result[visit, float64]{Key: visit{"ann"}}
	if data, err := format.Append(nil, &result); !strings.Contains(string(data), `"key":{"user":"ann"},"start"`) {
		t.Errorf("got %s and %v", data, err)
	}
	result.Value = math.NaN()
	_, err := format.Append(nil, &result)
	rigFails(t, err, "NaN", "ann")
}
