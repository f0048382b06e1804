// SPDX-License-Identifier: Apache-2.0

// Tests of the reasons for which a bolt keeps its tasks.

package autoscaling

import (
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

func TestStatesOutsideGustKeepTheirTaskIDs(t *testing.T) {
	const redis, own = "org.apache.storm.redis.state.RedisKeyValueStateProvider", "io.github.guststream.state.KeyValueStateProvider"
	conf := func(provider string) config.Conf {
		if provider == "" {
			return nil
		}
		return config.Conf{config.TopologyStateProvider: provider}
	}
	for _, test := range []struct {
		cluster, topology string
		stateful, allowed bool
	}{
		{"", redis, true, false},
		{redis, "", true, false},
		{redis, "", false, true},
		{redis, own, true, true},
		{"", "org.apache.storm.state.InMemoryKeyValueStateProvider", true, true},
		{"", "", true, true},
	} {
		user := storm.NewStormTopology()
		user.Bolts = map[string]*storm.Bolt{"split": {Common: &storm.ComponentCommon{}}}
		if test.stateful {
			user.Spouts = map[string]*storm.SpoutSpec{topology.CheckpointID: {Common: &storm.ComponentCommon{}}}
		}
		code := &model.Code{Conf: conf(test.topology), User: user}
		if err := code.CheckNewTasks(conf(test.cluster), "split", 4); (err == nil) != test.allowed {
			t.Errorf("%+v: %v", test, err)
		}
	}
}
