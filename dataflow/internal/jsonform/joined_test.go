// SPDX-License-Identifier: Apache-2.0

package jsonform_test

// Tests of the fields beside an embedded one that writes itself as an object.

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

type Origin struct{ host string }

func (o *Origin) MarshalJSON() ([]byte, error) {
	return json.Marshal(map[string]string{"host": o.host})
}

func (o *Origin) UnmarshalJSON(data []byte) error {
	var members struct{ Host string }
	err := json.Unmarshal(data, &members)
	o.host = members.Host
	return err
}

type cart struct {
	*Origin
	Items []string `json:"items,omitempty"`
	Note  string   `json:"-"`
}

func TestFieldsBesideAnEmbeddedObject(t *testing.T) {
	full := cart{Origin: &Origin{"till"}, Items: []string{"tea"}}
	const text = `{"host":"till","items":["tea"]}`
	roundTrip(t, full, text)
	roundTrip(t, &full, text)
	roundTrip(t, map[string][]cart{"a": {full}}, text)
	roundTrip(t, struct{ Cart *cart }{}, `{"Cart":null}`)
	roundTrip(t, cart{Origin: &Origin{"till"}}, `{"host":"till"}`)

	format := dataflow.JSON[cart]()
	if got, err := format.Append(nil, &cart{Items: []string{"tea"}}); err != nil || string(got) != `{"items":["tea"]}` {
		t.Errorf("a cart without an origin gives %s and %v", got, err)
	}
	if _, err := format.Append(nil, &cart{Origin: full.Origin, Items: []string{"B\xe4r"}}); !errors.Is(err, gotype.ErrNotUTF8) {
		t.Errorf("invalid text gives %v", err)
	}
	if err := format.Decode([]byte(`{"host":"till","items":5}`), new(cart)); !strings.Contains(fmt.Sprint(err), "items") {
		t.Errorf("a number for a list gives %v", err)
	}
}

type parcel struct {
	*Origin
	Content any
}

type dated struct {
	time.Time
	Page string
}

func TestFieldsBesideAnEmbeddedObjectInAnInterface(t *testing.T) {
	type intended struct {
		time.Time
		Page string `json:"-"`
	}
	full := cart{Origin: &Origin{"till"}, Items: []string{"tea"}}
	const text = `{"host":"till","items":["tea"]}`
	format := dataflow.JSON[any]()
	for _, c := range []struct {
		value any
		want  string
	}{
		{full, text},
		{&full, text},
		{cart{Items: full.Items}, `{"items":["tea"]}`},
		{map[string]any{"a": []any{1, nil, full}}, `{"a":[1,null,` + text + `]}`},
		{map[int][1]cart{1: {full}}, `{"1":[` + text + `]}`},
		{struct{ M json.Marshaler }{full}, `{"M":` + text + `}`},
		{parcel{full.Origin, full}, `{"host":"till","Content":` + text + `}`},
		{[]any{(*dated)(nil), []dated{}, intended{}}, `[null,[],"0001-01-01T00:00:00Z"]`},
	} {
		if got, err := format.Append(nil, &c.value); err != nil || string(got) != c.want {
			t.Errorf("%T gives %s and %v, want %s", c.value, got, err, c.want)
		}
	}
}

func TestFieldsThatAnInterfaceLosesAreReported(t *testing.T) {
	type chain struct {
		Next  *chain
		Value any
	}
	origin := &Origin{"till"}
	endless := &parcel{Origin: origin}
	endless.Content = []any{endless, endless}
	for want, value := range map[string]any{
		`"0001-01-01T00:00:00Z"`:                           dated{Page: "home"},
		`{"host":"till","Content":"0001-01-01T00:00:00Z"}`: parcel{origin, &dated{}},
		`{"Next":null,"Value":{"host":"till"}}`:            chain{Value: parcel{origin, 1}},
		`{"host":"till"}`:                                  endless,
	} {
		got, err := dataflow.JSON[any]().Append(nil, &value)
		if text := fmt.Sprint(err); !strings.Contains(text, "give that field a name") || !strings.Contains(text, "dataflow.Partial") {
			t.Errorf("%T gives %s and %v", value, got, err)
		}
		if got, err := dataflow.JSON[any](dataflow.Partial()).Append(nil, &value); err != nil || string(got) != want {
			t.Errorf("with Partial, %T gives %s and %v", value, got, err)
		}
	}
}
