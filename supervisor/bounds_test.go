// SPDX-License-Identifier: Apache-2.0

// This file tests that the cached confs of topologies expire.

package supervisor

import (
	"testing"
	"time"

	"github.com/gust-stream/gust/config"
)

func TestTheConfOfAFormerTopologyIsForgotten(t *testing.T) {
	t.Parallel()
	c := topologyConfs{since: time.Now().Add(-confAge), byID: map[string]config.Conf{"words-1-1": {}}}
	if conf := c.of("words-1-1"); conf != nil || len(c.byID) != 0 {
		t.Errorf("the conf is %v, and %d are cached", conf, len(c.byID))
	}
}
