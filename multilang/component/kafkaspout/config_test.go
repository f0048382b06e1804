// SPDX-License-Identifier: Apache-2.0

package kafkaspout

// This file tests the declaration of a spout.

import (
	"strings"
	"testing"

	"github.com/gust-stream/gust/multilang/component"
)

func TestConfigurationHasNoSecret(t *testing.T) {
	topology := component.NewTopology("t")
	cluster := Cluster{Brokers: "kafka:9093", TLS: true, Mechanism: "PLAIN", User: "ann", Password: func() (string, error) { return "hunter2", nil }}
	if _, err := Add(topology, "in", Config{Cluster: cluster, Topics: "a", Group: "g"}); err != nil {
		t.Fatal(err)
	}
	described, err := topology.Storm()
	if err != nil {
		t.Fatal(err)
	}
	if conf := described.Spouts["in"].Common.GetJSONConf(); strings.Contains(conf, "hunter2") || !strings.Contains(conf, `"SASL_SSL"`) {
		t.Errorf("the configuration is %s", conf)
	}
}

func TestMistakes(t *testing.T) {
	_, err := Add(component.NewTopology("t"), "in", Config{Fields: []string{"a"}, MaxRetries: -1})
	for _, want := range []string{`spout "in"`, "no Kafka broker", "no Kafka topic", "no consumer group", "negative", "given together"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
