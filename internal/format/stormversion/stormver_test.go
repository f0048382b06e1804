// SPDX-License-Identifier: Apache-2.0

// This file tests the choice of a release.

package stormversion_test

import (
	"testing"

	"github.com/gust-stream/gust/internal/format/stormversion"
)

func TestChoose(t *testing.T) {
	t.Parallel()
	paths := map[string]any{"1.2.3": "/a", "1.2.4": "/b", "2.4.0": "/c", "2.8.0": "/ignored", "2.8.3": "/ignored", "3.0.0": "/d"}
	for wanted, want := range map[string]stormversion.Release{
		"1.0.6": {Version: "1.2.4", Entry: "/b"}, "1.9.0": {Version: "1.2.4", Entry: "/b"}, "2.1.0": {Version: "2.4.0", Entry: "/c"}, "2.4.9": {Version: "2.4.0", Entry: "/c"},
		"2.6.4": {Version: "2.8.3"}, "2.8.0": {Version: "2.8.3"}, "2.9.0": {Version: "2.8.3"}, "3.0.0-SNAPSHOT": {Version: "3.0.0", Entry: "/d"}, "3.1.0": {Version: "3.0.0", Entry: "/d"},
	} {
		if got, ok := stormversion.Choose(paths, "2.8.3", wanted); got != want || !ok {
			t.Errorf("%s runs on %v (%t), want %v", wanted, got, ok, want)
		}
	}
	for _, wanted := range []string{"0.10.2", "4.0.0", "Unknown", ""} {
		if got, ok := stormversion.Choose(paths, "2.8.3", wanted); ok || got != (stormversion.Release{Version: "2.8.3"}) {
			t.Errorf("%q runs on %v (%t), want the home and false", wanted, got, ok)
		}
	}
}

func TestOfLineTakesNoNeighbour(t *testing.T) {
	t.Parallel()
	javas := map[string]any{"2.4.0": "/jdk8"}
	if same, other := stormversion.OfLine(javas, "2.4.1"), stormversion.OfLine(javas, "2.6.4"); same != "/jdk8" || other != "" {
		t.Errorf("2.4.1 has %q and 2.6.4 has %q", same, other)
	}
}
