// SPDX-License-Identifier: Apache-2.0

//go:build live

package avro

import (
	"fmt"
	"testing"

	"github.com/gust-stream/gust/dataflow/internal/conformtest"
)

func TestBytesLikeConfluent(t *testing.T) {
	const value = "\x02a"
	record := []byte(writeAs(`"bytes"`, []byte(value)))
	answer := conformtest.Confluent(t).Ask(t, []conformtest.Request{{"do": "avro", "schema": `"bytes"`, "record": record}})[0]
	expect(t, fmt.Sprintf("%s", answer.Value(0, 2)), value)
}
