// SPDX-License-Identifier: Apache-2.0

package logviewer

import (
	"testing"

	"github.com/gust-stream/gust/internal/testbed/releasedapi"
)

func TestReleasedRoutes(t *testing.T) {
	t.Parallel()
	b := start(t, nil, nil)
	unknown := b.get("/api/v1/no-such-route")
	for _, path := range releasedapi.List(t, "logviewer-paths") {
		if answer := b.get(path); answer == unknown {
			t.Errorf("a release served %s, and now it is: %s", path, answer)
		}
	}
}
