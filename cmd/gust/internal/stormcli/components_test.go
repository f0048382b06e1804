// SPDX-License-Identifier: Apache-2.0

// This file tests the warnings about the confs of components.

package stormcli

import (
	"slices"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestAComponentCannotChooseItsReplicas(t *testing.T) {
	t.Parallel()
	conf := `{"gust.state.copies": 2, "gust.state.standby": "wait", "gust.state.ttl.secs": 60}`
	bolt := &storm.Bolt{BoltObject: &storm.ComponentObject{}, Common: &storm.ComponentCommon{JSONConf: &conf}}
	got := ComponentWarnings(config.Conf{config.GustStateStandby: "wait"}, &storm.StormTopology{Bolts: map[string]*storm.Bolt{"b": bolt}})
	if !slices.Equal(got, []string{"component b: gust.state.copies has no effect there; set it for the whole topology"}) {
		t.Errorf("the warnings are %q", got)
	}
}
