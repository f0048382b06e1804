// SPDX-License-Identifier: Apache-2.0

// This file tests the check of a submitted time to live.

package replication

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/format/statettl"
)

func TestCheckTTL(t *testing.T) {
	for want, value := range map[string]any{
		"<nil>":                  map[string]any{"count": int64(60)},
		`the component "cuont"`:  map[string]any{"cuont": int64(60)},
		"component count":        map[string]any{"count": "60"},
		"must be a whole number": "1h",
	} {
		if err := checkTTL(map[string]any{statettl.TTLKey: value}, map[string]int32{"count": 1}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%v: %v, want %s", value, err, want)
		}
	}
}
