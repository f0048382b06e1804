// SPDX-License-Identifier: Apache-2.0

// This file tests the warning of a time to live that does not apply.

package replication

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/statettl"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestATimeToLiveForFieldsIsNotIgnoredSilently(t *testing.T) {
	t.Parallel()
	bolt := func(class string) *storm.Bolt {
		return &storm.Bolt{BoltObject: &storm.ComponentObject{SerializedJava: []byte(class)}}
	}
	user := &storm.StormTopology{Bolts: map[string]*storm.Bolt{
		"count": bolt("Count"), "sum": bolt("Sum"), "b-1": bolt("org.apache.storm.trident.testing.MemoryMapState$Factory"),
	}}
	for want, ttl := range map[string]any{
		`["b-1" "count"]`: int64(60), `["count"]`: map[string]any{"count": int64(60)}, "<nil>": map[string]any{"sum": int64(60)},
	} {
		conf := config.Conf{statettl.TTLKey: ttl, config.GustStateFields: map[string]any{"count": "counts"}, config.GustStateTrident: true}
		noteEndless(&model.Code{Conf: conf, User: user})
		if got := fmt.Sprint(conf[config.GustStateWarnings]); !strings.Contains(got, want) {
			t.Errorf("with %v: got %s, want %s", ttl, got, want)
		}
	}
}
