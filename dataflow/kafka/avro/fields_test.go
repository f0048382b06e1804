// SPDX-License-Identifier: Apache-2.0

package avro

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

func TestAForgottenTagOfAnOptionalFieldIsNamed(t *testing.T) {
	const schema = `{"type": "record", "name": "r", "fields": [{"name": "user_id", "type": ["null", "string"]}]}`
	if _, err := decoder[struct{ UserID *string }](schema, nil, options{}); !strings.Contains(fmt.Sprint(err), `avro:"user_id"`) {
		t.Error(err)
	}
	type later struct {
		Old *string `avro:"user_id"`
		New *string `avro:"userId"`
	}
	if _, err := decoder[later](schema, nil, options{}); err != nil {
		t.Error(err)
	}
}

func TestTheResultsOfWindowsHaveASchema(t *testing.T) {
	if schema, err := derive(gotype.For[dataflow.Result[string, int64]]()); err != nil || !strings.Contains(schema, `"name":"Result"`) {
		t.Error(schema, err)
	}
}
