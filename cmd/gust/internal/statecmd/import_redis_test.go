// SPDX-License-Identifier: Apache-2.0

// This file tests the flags of "gust state import --redis".

package statecmd

import (
	"strings"
	"testing"
)

func TestRedisImportRefusesAComponentThatIsNamedTwice(t *testing.T) {
	r := redisImport{stateImport: &stateImport{}, address: "127.0.0.1:6379", tasks: []string{"count=3-4", "count=5-6"}}
	if _, err := r.parse(); err == nil || !strings.Contains(err.Error(), "count twice") {
		t.Errorf("got %v", err)
	}
}
