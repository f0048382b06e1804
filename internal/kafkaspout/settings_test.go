// SPDX-License-Identifier: Apache-2.0

// This file tests the precedence of settings.

package kafkaspout

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/config"
)

func TestASitesPropertiesForAllSpoutsReplaceTheTopologysForOne(t *testing.T) {
	type properties = map[string]any
	got := Merge(config.Conf{"clicks": properties{"servers": "common", "group": "g"}}, config.Conf{"*": properties{"servers": "own"}})
	want := map[string]any{"clicks": properties{"servers": "own", "group": "g"}, "*": properties{"servers": "own"}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}
