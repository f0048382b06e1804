// SPDX-License-Identifier: Apache-2.0

package engine_test

// Tests of the decision for the workers of other Storm releases.

import (
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/topology"
	"github.com/gust-stream/gust/topology/engine"
)

func TestDecideByRelease(t *testing.T) {
	t.Parallel()
	set := func(key string, value any) func(*bench) { return func(b *bench) { b.conf[key] = value } }
	late := func(b *bench) { b.own("words", config.TopologyBoltsLateTupleStream, "default") }
	mapped := func(version string) func(*bench) {
		return set(config.SupervisorWorkerVersionClasspathMap, map[string]any{version: "/storm/*"})
	}
	for name, c := range map[string]struct {
		home, built string
		change      func(*bench)
		onJava      string // the reason, or "" if the shell bolt runs on Go
	}{
		"Compression": {"3.0.0", "3.0.0", set(config.TopologyTupleCompressionEnable, true), ""},
		"Feedback":    {"3.0.0", "", set(config.TopologyUpstreamFeedbackEnable, true), "topology.upstream.feedback.enable is on"},
		"FeedbackOn2": {"2.8.3", "2.8.3", set(config.TopologyUpstreamFeedbackEnable, true), ""},
		"Jitter":      {"3.0.0", "3.0.0", set(config.TopologyStatsEwmaEnable, true), "topology.stats.ewma.enable"},
		"Tracing":     {"3.2.0", "3.2.0", set("topology.tracing.tracer", "a.Tracer"), "topology.tracing.tracer"},
		"HostNames": {"3.1.0", "3.1.0", func(b *bench) {
			b.conf[config.StormMessagingNettyTlsEnable], b.conf["storm.messaging.netty.tls.hostnameVerification"] = true, true
		}, "hostnameVerification"},
		"HostNamesWithoutTLS": {"3.1.0", "3.1.0", set("storm.messaging.netty.tls.hostnameVerification", true), ""},
		"LateTuples":          {"2.8.3", "3.1.0", late, "late tuples of words"},
		"LateTuplesOn2":       {"2.8.3", "2.8.3", late, ""},
		"MappedToOlder":       {"3.0.0", "2.6.4", mapped("2.4.0"), "classpath.map gives it Storm 2.4.0"},
		"MappedFromOlder":     {"2.4.0", "2.8.3", mapped("2.8.3"), ""},
	} {
		b := mixed(t)
		b.topology.StormVersion, b.conf[config.TopologyWorkers] = &c.built, int64(2)
		c.change(b)
		system, err := topology.System(b.conf, b.topology)
		if err != nil {
			t.Fatal(err)
		}
		plan, err := engine.Decide(engine.Input{Conf: b.conf, Topology: system, Jar: b.jar, Homes: []string{c.home}})
		if got := plan.Components["split"]; err != nil || (got.Engine == engine.Go) != (c.onJava == "") || !strings.Contains(got.Reason, c.onJava) {
			t.Errorf("%s: %+v, %v; want the reason for Java to be %q", name, got, err, c.onJava)
		}
	}
}
