// SPDX-License-Identifier: Apache-2.0

// Tests of a Storm 3 home and its keys.

package config

import (
	"strings"
	"testing"
)

func TestDaemonsStartOnAStorm3Home(t *testing.T) {
	t.Parallel()
	const defaults = "storm.meta.serialization.delegate: org.apache.storm.serialization.ZstdBridgeThriftSerializationDelegate\n" +
		"storm.compression.zstd.level: 3\ntopology.stats.ewma.smoothing.factor: 0.0625\n"
	conf, sources, err := Load(Options{
		StormHome: home(t, "lib-common", "3.0.0", defaults),
		Overrides: Conf{TopologyTupleCompressionEnable: true, NimbusEvenRebalanceIdleSupervisorEnabled: true},
	})
	if err != nil || sources.StormVersion != "3.0.0" {
		t.Fatalf("Storm %s, %v", sources.StormVersion, err)
	}
	if len(sources.Warnings) > 0 {
		t.Errorf("warnings %q, although both keys have an effect", sources.Warnings)
	}
	if warnings, err := CheckDaemon(conf, AllDaemons); err != nil || len(warnings) > 0 {
		t.Errorf("the daemons say %q, %v", warnings, err)
	}
}

func TestKeysOfStorm3AreChecked(t *testing.T) {
	t.Parallel()
	for says, conf := range map[string]Conf{
		"must be between 1 and 19":                          {StormCompressionZstdLevel: int64(22)},
		"open interval (0, 1), got: 1.5":                    {TopologyStatsEwmaSmoothingFactor: 1.5},
		"TOPOLOGY_TUPLE_COMPRESSION_ENABLE must be of type": {TopologyTupleCompressionEnable: "yes"},
		"TLS_HOSTNAME_VERIFICATION must be of type":         {StormMessagingNettyTlsHostnameVerification: "no"},
		"TOPOLOGY_TRACING_TRACER must be of type":           {TopologyTracingTracer: true},
	} {
		if err := ValidateTopology(conf); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%v gives %v, want %q", conf, err, says)
		}
	}
	if builtin, err := Builtin(); err != nil || builtin.Has(StormCompressionZstdLevel) {
		t.Errorf("the defaults of Storm %s have a key of Storm 3 (%v)", TableVersion, err)
	}
}
