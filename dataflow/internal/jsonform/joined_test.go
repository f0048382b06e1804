// SPDX-License-Identifier: Apache-2.0

package jsonform_test

// Tests of the fields beside an embedded one that writes itself as an object.

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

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
