// SPDX-License-Identifier: Apache-2.0

package ui

import (
	"maps"
	"slices"
	"testing"

	"github.com/gust-stream/gust/internal/testbed/releasedapi"
)

func TestReleasedRoutes(t *testing.T) {
	t.Parallel()
	releasedapi.Keeps(t, "routes", slices.Collect(maps.Keys(new(Server).routes())))
}
