// SPDX-License-Identifier: Apache-2.0

package nimbus

import (
	"maps"
	"slices"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/testbed/releasedapi"
)

func TestReleasedThriftMethods(t *testing.T) {
	t.Parallel()
	releasedapi.Keeps(t, "thrift-methods", slices.Collect(maps.Keys(New(Config{}, Deps{Cluster: new(cluster.State), Log: zap.NewNop()}).processor().ProcessorMap())))
}
