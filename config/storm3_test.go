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
		"requires topology.stats.ewma.enable=true":          {TopologyUpstreamFeedbackEnable: true},
		"TOPOLOGY_TRACING_TRACER must be of type":           {TopologyTracingTracer: true},
	} {
		if err := ValidateTopology(conf); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%v gives %v, want %q", conf, err, says)
		}
	}
}

func TestConfOfStorm2StaysValid(t *testing.T) {
	t.Parallel()
	conf := Conf{
		NimbusSupervisorTimeoutSecs: int64(60), TopologyBackpressureEnable: true, BlobstoreHdfsKeytab: "/keytab",
		NimbusThriftTlsServerKeystorePassword: nil, // Storm 3 refuses null here.
	}
	if err := Validate(conf); err != nil {
		t.Error(err)
	}
	if unknown := UnknownKeys(conf); len(unknown) > 0 {
		t.Errorf("warnings %q", unknown)
	}
}

func TestDefaultsOfOneReleaseDoNotReachTheOther(t *testing.T) {
	t.Parallel()
	const delegates = "org.apache.storm.serialization."
	const gzip = delegates + "GzipThriftSerializationDelegate"
	const zstd = delegates + "ZstdBridgeThriftSerializationDelegate"
	for _, c := range []struct{ onNimbus, release, want string }{{zstd, "2.8.3", gzip}, {gzip, "3.2.0", zstd}} {
		dir := home(t, "lib-worker", c.release, StormMetaSerializationDelegate+": "+c.want)
		conf, err := ForRelease(Conf{StormMetaSerializationDelegate: c.onNimbus, StormMessagingNettyTlsHostnameVerification: true}, dir+"/lib-worker/*")
		if have := conf[StormMetaSerializationDelegate]; err != nil || have != c.want {
			t.Errorf("a topology of Storm %s gets %v (%v)", c.release, have, err)
		}
		if conf.Has(StormMessagingNettyTlsHostnameVerification) {
			t.Errorf("a topology of Storm %s gets the default of a key that its JAR lacks", c.release)
		}
	}
}
