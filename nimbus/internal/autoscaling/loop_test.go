// SPDX-License-Identifier: Apache-2.0

// This file tests which bolts the loop gives to the policy.

package autoscaling

import (
	"testing"

	"github.com/gust-stream/gust/nimbus/autoscale"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

func TestABoltThatHasGotHelperInstancesIsLeftOut(t *testing.T) {
	const helper = `{"gust.topology.copies": {"hot": {"merge": "ordered"}}}`
	merged := map[string]*storm.StreamInfo{topology.MergeStream: {}}
	user := storm.NewStormTopology()
	user.Bolts = map[string]*storm.Bolt{
		"plain":                        {Common: &storm.ComponentCommon{}},
		"hot":                          {Common: &storm.ComponentCommon{}},
		"hot" + topology.HelpersSuffix: {Common: &storm.ComponentCommon{JSONConf: new(helper), Streams: merged}},
	}
	updated := &model.Topology{Code: &model.Code{User: user}}
	states := map[string]autoscale.State{"plain": {}, "hot": {}}
	got := scalable(updated, states)
	if _, ok := got["plain"]; !ok || len(got) != 1 || len(states) != 2 {
		t.Errorf("got %v, and the record has %v", got, states)
	}
}
