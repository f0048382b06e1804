// SPDX-License-Identifier: Apache-2.0

// This file tests which conf each site gets.

package multisite

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/config"
)

func TestEachSiteGetsOnlyItsOwnKeys(t *testing.T) {
	site := parsed(t, `{"gust.site.name": "eu", "topology.debug": false, "gust.kafka.spouts": {"*": {"sasl.jaas.config": "of eu"}, "other": {"a": "b"}}}`)
	submitted := ConfAtHome(parsed(t, `{
		"gust.topology.sites": {"*": ["eu", "us", "asia"]}, "my.rate": 1, "gust.kafka.spouts": {"*": {"group.id": "g"}},
		"gust.topology.site.conf": {
			"eu": {"my.rate": 2, "my.only": "eu", "topology.debug": true, "gust.kafka.spouts": {"*": {"bootstrap.servers": "eu:9092"}}},
			"us": {"my.password": "of us", "gust.kafka.spouts": {"*": {"bootstrap.servers": "us:9092"}}}}}`), site)
	stored := config.Merge(site, submitted)
	SetKafkaSettings(stored, site, submitted, []string{"kafka"})
	home := config.Conf{}
	for _, key := range []string{"my.rate", "my.only", "my.password", "topology.debug", config.GustKafkaSpouts} {
		home[key] = stored[key]
	}
	want := parsed(t, `{"my.rate": 2, "my.only": "eu", "my.password": null, "topology.debug": true,
		"gust.kafka.spouts": {"*": {"group.id": "g", "bootstrap.servers": "eu:9092", "sasl.jaas.config": "of eu"}}}`)
	if diff := cmp.Diff(want, home); diff != "" {
		t.Errorf("the conf in eu: %s", diff)
	}
	const common = `"gust.topology.sites": {"*": ["eu", "us", "asia"]}, "topology.metrics.consumer.register": [], "my.rate": 1, "topology.debug": false`
	for member, own := range map[string]string{
		"us":   `"my.password": "of us", "gust.kafka.spouts": {"*": {"group.id": "g", "bootstrap.servers": "us:9092"}}`,
		"asia": `"gust.kafka.spouts": {"*": {"group.id": "g"}}`,
	} {
		if diff := cmp.Diff(parsed(t, "{"+common+", "+own+"}"), ShippedTo(member, stored, site)); diff != "" {
			t.Errorf("the conf for %s: %s", member, diff)
		}
	}
}

func TestTheKafkaSettingsOfASiteStayThere(t *testing.T) {
	site := parsed(t, `{"gust.site.name": "eu", "gust.kafka.spouts": {"*": {"sasl.jaas.config": "of eu"}, "other": {"a": "b"}}}`)
	for _, given := range []config.Conf{nil, site} { // Some clients submit their storm.yaml.
		submitted := ConfAtHome(config.Merge(given, parsed(t, `{"gust.topology.sites": {"*": "us"}}`)), site)
		stored := config.Merge(site, submitted)
		SetKafkaSettings(stored, site, submitted, []string{"kafka"})
		if got := ShippedTo("us", stored, site)[config.GustKafkaSpouts]; got != nil {
			t.Errorf("us gets %v", got)
		}
	}
}

func TestKeysThatWouldHaveNoEffectAreRefused(t *testing.T) {
	for entries, want := range map[string]string{
		`"mars": {}`:                    `names "mars", but takes the sites [eu us]`,
		`"us": 3`:                       "needs a map of conf keys",
		`"us": {"topology.workers": 2}`: "use gust.topology.site.workers",
		`"us": {"topology.message.timeout.secs": 2}`:                         "cannot differ between sites",
		`"us": {"storm.zookeeper.mine": 2}`:                                  "cannot differ between sites",
		`"us": {"topology.max.spout.pending": "many"}`:                       "TOPOLOGY_MAX_SPOUT_PENDING must be",
		`"us": {"gust.kafka.spouts": {"kafak": {}}}`:                         `names "kafak"`,
		`"us": {"gust.kafka.spouts": {"bootstrap.servers": "x"}}`:            "gust.kafka.spouts",
		`"us": {"gust.kafka.spouts": {"*": {"enable.auto.commit": true}}}`:   "commits its offsets itself",
		`"us": {"gust.kafka.spouts": {"kafka": {"fetch.min.bytes": 1}}}`:     "<nil>",
		`"us": {"topology.mine": 1, "topology.environment": {"ZONE": "us"}}`: "<nil>",
	} {
		err := CheckSiteConf(parsed(t, `{"gust.topology.site.conf": {`+entries+`}}`), []string{"eu", "us"}, []string{"kafka"})
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", entries, err, want)
		}
	}
}
