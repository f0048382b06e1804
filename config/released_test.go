// SPDX-License-Identifier: Apache-2.0

package config

import (
	"testing"

	"github.com/gust-stream/gust/internal/testbed/releasedapi"
)

func TestReleasedKeys(t *testing.T) {
	t.Parallel()
	var keys []string
	for i := range keyTable {
		keys = append(keys, keyTable[i].key)
	}
	releasedapi.Keeps(t, "keys", keys)
}
