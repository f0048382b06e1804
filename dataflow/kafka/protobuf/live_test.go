// SPDX-License-Identifier: Apache-2.0

//go:build live

package protobuf

import (
	"bytes"
	"math/big"
	"testing"

	"github.com/gust-stream/gust/dataflow/internal/conformtest"
)

func TestANestedTypeLikeConfluent(t *testing.T) {
	own := smallRow(t, "First")
	record, err := appendMessage(nil, pathOf(own), messageOf(own, map[string]any{"N": big.NewRat(-7, 1)}))
	if err != nil {
		t.Fatal(err)
	}
	schema := inBase64(t, asInSource(own.ParentFile()))
	answer := conformtest.Confluent(t).Ask(t, []conformtest.Request{{"do": "protobuf", "schema": schema, "record": record}})[0]
	if theirs, _ := answer.Value(0, 2).([]byte); !bytes.Equal(theirs, record) || answer.Value(1, 2) != schema {
		t.Errorf("gust writes %x with %s, and Confluent %x", record, schema, answer.Values)
	}
}
