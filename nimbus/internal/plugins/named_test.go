// SPDX-License-Identifier: Apache-2.0

package plugins

import (
	"testing"

	"github.com/gust-stream/gust/config"
)

func TestNamed(t *testing.T) {
	t.Parallel()
	const ras = "org.apache.storm.scheduler.resource.ResourceAwareScheduler"
	defaults, err := config.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	allowed := []any{"example.Strategy"}
	for _, c := range []struct {
		conf config.Conf
		want string
	}{
		{nil, ""},
		{config.Conf{config.StormScheduler: ras}, ""},
		{config.Conf{config.StormScheduler: "backtype.storm.scheduler.EvenScheduler", config.NimbusSchedulerStrategyClassWhitelist: allowed}, ""},
		{config.Conf{config.NimbusTopologyValidator: "example.V", config.GustUnenforcedKeys: []any{config.NimbusTopologyValidator}}, ""},
		{config.Conf{config.NimbusTopologyValidator: "example.V"}, "nimbus.topology.validator"},
		{config.Conf{config.StormScheduler: "example.S"}, "storm.scheduler"},
		{config.Conf{config.StormScheduler: ras, config.SchedulerConfigLoaderUri: "artifactory+http://example.com/pools"}, "storm.scheduler"},
		{
			config.Conf{config.StormScheduler: ras, config.NimbusSchedulerStrategyClassWhitelist: allowed},
			"storm.scheduler, nimbus.scheduler.strategy.class.whitelist",
		},
	} {
		if list, err := Named(config.Merge(defaults, c.conf)); err != nil || keysOf(list) != c.want {
			t.Errorf("%v names %v, %v", c.conf, list, err)
		}
	}
	if list, err := Named(config.Conf{config.StormClusterMetricsConsumerRegister: []any{"example.C"}}); err == nil {
		t.Errorf("a consumer that is not a map gives %v", list)
	}
}
