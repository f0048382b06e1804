// SPDX-License-Identifier: Apache-2.0

package jsonform_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"net/url"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/gotype"
	"github.com/gust-stream/gust/dataflow/internal/jsonform"
)

type visit struct{ user, Page string }

func roundTrip[T any](t *testing.T, value T, want string) {
	t.Helper()
	format := dataflow.JSON[T]()
	text, err := format.Append(nil, &value)
	if err != nil || !strings.Contains(string(text), want) {
		t.Fatalf("got %s and %v, want %s", text, err, want)
	}
	var got T
	if err := format.Decode(text, &got); err != nil || !reflect.DeepEqual(got, value) {
		t.Errorf("%s is read as %+v, with the error %v", text, got, err)
	}
}

func TestPartsThatTheLibraryDoesNotSee(t *testing.T) {
	type result = dataflow.Result[visit, int64]
	r := result{Key: visit{"ann", "home"}, Value: 2}
	const key = `"key":{"Page":"home","user":"ann"},"start":`
	roundTrip(t, r, key)
	roundTrip(t, dataflow.Update[visit, int64]{Result: r, Revision: 1}, key)
	roundTrip(t, &r, key)
	roundTrip(t, map[string][]result{"a": {r}, "b": nil}, key)
	roundTrip(t, dataflow.Failure[result]{Record: r}, key)
	roundTrip(t, map[string]big.Int{"a": *big.NewInt(12)}, `{"a":12}`)
	if text, err := dataflow.JSON[url.URL]().Append(nil, &url.URL{User: url.UserPassword("ann", "secret")}); err != nil || strings.Contains(string(text), "secret") {
		t.Errorf("got %s and %v", text, err)
	}
	roundTrip(t, visit{Page: "home"}, `{"Page":"home"}`)
}

func TestTheOptionEmbed(t *testing.T) {
	type place struct{ City string }
	type nested struct {
		ID    int
		Place place `json:",embed"`
	}
	type open struct {
		ID   int
		Rest map[string]string `json:",embed"`
	}
	type mirrored struct {
		Sums  map[string]big.Int
		Place place             `json:",embed"`
		Rest  map[string]string `json:",embed"`
	}
	rest := map[string]string{"tier": "gold"}
	roundTrip(t, nested{1, place{"Oslo"}}, `{"ID":1,"City":"Oslo"}`)
	roundTrip(t, open{1, rest}, `{"ID":1,"tier":"gold"}`)
	roundTrip(t, mirrored{map[string]big.Int{"a": *big.NewInt(12)}, place{"Oslo"}, rest}, `{"Sums":{"a":12},"City":"Oslo","tier":"gold"}`)
	if got := jsonform.Members(gotype.For[nested]()); !reflect.DeepEqual(got, []string{"ID", "City"}) {
		t.Errorf("the members are %q", got)
	}
	if got := jsonform.Members(gotype.For[open]()); got != nil {
		t.Errorf("a struct that takes any name has the members %q", got)
	}
}

func TestTheOptionCase(t *testing.T) {
	type order struct {
		UserID int `json:",case:ignore"`
		Total  int `json:",case:strict"`
		Items  int
	}
	text := []byte(`{"user_id":7,"total":3,"items":2}`)
	var got, want order
	if err := errors.Join(dataflow.JSON[order]().Decode(text, &got), json.Unmarshal(text, &want)); err != nil || got != want {
		t.Errorf("got %+v and %v, but package encoding/json reads %+v", got, err, want)
	}
}

func TestRefusals(t *testing.T) {
	type order struct{ ID int }
	type user struct{ ID int }
	type both struct {
		order
		user
	}
	type stamped struct {
		time.Time
		N int
	}
	type tree struct {
		Sums map[string]big.Int
		Kids []tree
	}
	for want, of := range map[string]*gotype.Type{
		`both have the name "ID"`: gotype.For[both](), "give that field a name": gotype.For[[]stamped](), "contains itself": gotype.For[tree](),
		"field C: JSON has nothing like": gotype.For[struct{ C complex128 }](), "use strings or integers": gotype.For[map[float64]int](),
	} {
		if err := jsonform.Of(of).WriteErr; !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestAStringThatIsNotUTF8(t *testing.T) {
	cut := "café"[:4]
	if _, err := dataflow.JSON[visit]().Append(nil, &visit{Page: cut}); !strings.Contains(fmt.Sprint(err), `field Page: "caf\xc3" is not UTF-8`) {
		t.Error(err)
	}
	if _, err := dataflow.JSON[dataflow.Failure[string]]().Append(nil, &dataflow.Failure[string]{Record: cut}); err != nil {
		t.Error(err)
	}
	roundTrip(t, "\ufffd"+`\ufffd`, `\\ufffd`)
}

func TestAKeyWithinAnInterface(t *testing.T) {
	type opaque struct{ user string }
	type open struct{ File *int }
	type foreign struct{ file *int }
	record := map[string]any{"a": []any{dataflow.Result[visit, int]{Key: visit{"ann", "home"}}, nil}, "b": opaque{"bob"}, "c": foreign{new(1)}, "d": open{}}
	text, err := dataflow.JSON[map[string]any]().Append(nil, &record)
	if err != nil || !strings.Contains(string(text), `"user":"ann"`) || !strings.HasSuffix(string(text), `null],"b":{},"c":{},"d":{"File":null}}`) {
		t.Errorf("got %s and %v", text, err)
	}
}

func TestUnexportedFieldsOutsideAKeyAreLeftOut(t *testing.T) {
	type token struct{ secret string }
	type login struct {
		User  string
		Token token
		Extra any
	}
	record := dataflow.Result[visit, login]{Key: visit{"ann", "home"}, Value: login{"ann", token{"a"}, []any{token{"b"}}}}
	text, err := dataflow.JSON[dataflow.Result[visit, login]]().Append(nil, &record)
	if err != nil || !strings.HasSuffix(string(text), `"value":{"User":"ann","Token":{},"Extra":[{}]}}`) {
		t.Errorf("got %s and %v", text, err)
	}
	type shadowing struct {
		dataflow.Result[visit, token]
		Value int `json:"value"`
	}
	if err := gotype.CheckWriting(dataflow.JSON[shadowing]()); err != nil {
		t.Error(err)
	}
	var read login
	if err := dataflow.JSON[login]().Decode([]byte(`{"Token":{"secret":"a"}}`), &read); err != nil || read.Token.secret != "" {
		t.Errorf("got %+v and %v", read, err)
	}
	for want, err := range map[string]error{
		"<nil>":                   gotype.CheckWriting(dataflow.JSON[dataflow.Failure[token]]()),
		"has no exported fields":  gotype.CheckReading(dataflow.JSON[token]()),
		"field Value: jsonform_t": gotype.CheckWriting(dataflow.JSON[dataflow.Update[visit, *token]]()),
	} {
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestAnOffsetWithSecondsKeepsItsInstant(t *testing.T) {
	type life struct {
		Born, Baptized time.Time
		Died, Buried   *time.Time
		More           map[string]any
	}
	local := time.Date(1900, 1, 1, 0, 0, 0, 5, time.FixedZone("AMT", 1172))
	record := life{local, local.In(time.FixedZone("", 3600)), new(local.Add(time.Hour)), nil, map[string]any{"at": local.Add(time.Second)}}
	const want = `{"Born":"1899-12-31T23:40:28.000000005Z","Baptized":"1900-01-01T00:40:28.000000005+01:00",` +
		`"Died":"1900-01-01T00:40:28.000000005Z","Buried":null,"More":{"at":"1899-12-31T23:40:29.000000005Z"}}`
	if text, err := dataflow.JSON[life]().Append(nil, &record); err != nil || string(text) != want {
		t.Errorf("got %s and %v", text, err)
	}
}
