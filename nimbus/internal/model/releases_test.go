// SPDX-License-Identifier: Apache-2.0

package model_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestLackingRelease(t *testing.T) {
	t.Parallel()
	supervisor := func(home string, installed map[string]bool) *storm.SupervisorInfo {
		info := &storm.SupervisorInfo{Version: &home}
		cluster.SetStormReleases(info, installed)
		return info
	}
	all := map[string]*storm.SupervisorInfo{
		"full":   supervisor("2.8.3", map[string]bool{"1.2.4": true, "2.4.0": true}),
		"hollow": supervisor("2.8.3", map[string]bool{"1.2.4": false, "2.4.0": false, "2.8.0": false}),
		"plain":  supervisor("2.8.3", nil),
		"older":  supervisor("2.4.1", nil),
		"silent": {Version: new("2.8.3")},
	}
	for wanted, want := range map[string]string{
		"": "", "2.8.0": "", "2.6.0": "", "2.4.0": "hollow plain", "2.2.0": "hollow plain", "1.2.4": "hollow older plain", "3.0.0": "full hollow older plain",
	} {
		if got := strings.Join(slices.Sorted(maps.Keys(model.LackingRelease(all, wanted))), " "); got != want {
			t.Errorf("Storm %q: got %q, want %q", wanted, got, want)
		}
	}
}
