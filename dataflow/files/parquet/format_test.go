// SPDX-License-Identifier: Apache-2.0

package parquet

import (
	"fmt"
	"strings"
	"testing"
)

func TestTypesThatCannotBeWritten(t *testing.T) {
	type node struct{ Next *node }
	for want, f := range map[string]interface{ Describe() (string, error) }{
		"must be structs": Format[int](), "contains itself": Format[node](), "is not exported": Format[struct{ Key struct{ user string } }](),
		"cannot be written as Parquet": Format[struct{ C chan int }](),
	} {
		if _, err := f.Describe(); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
