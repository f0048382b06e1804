// SPDX-License-Identifier: Apache-2.0

package avro

// This file tests the values for which a sink's schema has no field.

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
	"github.com/gust-stream/gust/dataflow/kafka"
)

type sale struct {
	Shop   string `avro:"shop"`
	Coupon string `avro:"coupon"`
}

const shopOnly = `{"type": "record", "name": "Sale", "fields": [{"name": "shop", "type": "string", "default": ""}]}`

func TestAStructWithAFieldThatTheSchemaLacksIsRefused(t *testing.T) {
	registry := kafka.Registry{URL: "http://127.0.0.1:1"}
	refusal := fmt.Sprint(gotype.CheckWriting(Format[sale](registry, Schema(shopOnly))))
	if !strings.Contains(refusal, `"coupon"`) || !strings.Contains(refusal, "avro.Partial") {
		t.Errorf("the check gives %s", refusal)
	}
	if err := gotype.CheckWriting(Format[sale](registry, Schema(shopOnly), Partial())); err != nil {
		t.Errorf("with Partial, the check gives %v", err)
	}
}

func TestALossThatOnlyAValueShowsIsAnError(t *testing.T) {
	schema, err := parseSchema(shopOnly)
	if err != nil {
		t.Fatal(err)
	}
	for lost, value := range map[string]any{
		`"coupon"`: sale{"north", "SPRING"},
		`"shpo"`:   map[string]string{"shpo": "north"},
		"<nil>":    map[string]string{"shop": "north"},
	} {
		for partial, want := range map[bool]string{false: lost, true: "<nil>"} {
			e, err := newEncoder(gotype.For[any](), shopOnly, schema, newWriters(nil, partial))
			if err != nil {
				t.Fatal(err)
			}
			if _, err = e.append(nil, gotype.Address(reflect.ValueOf(&value).Elem())); !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("%v with partial %t gives %v", value, partial, err)
			}
		}
	}
}
