// SPDX-License-Identifier: Apache-2.0

// This file tests how Nimbuses admit regional components and the keys of single sites.

package gateway

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
)

const regionalWords = `"gust.topology.sites": {"*": ["eu", "us"], "count": "us"}, "gust.topology.regional": ["spout", "split"]`

// trySubmit submits words with the members of a JSON object as its conf.
func (s *site) trySubmit(t *testing.T, keys string) error {
	t.Helper()
	client := s.Client(t)
	return client.SubmitTopology(t.Context(), "words", nimbustest.Upload(t, client), "{"+keys+"}", nimbustest.WordCount(1, 2, 4))
}

func TestEachRegionGetsAllTasksAndItsOwnKeys(t *testing.T) {
	t.Parallel()
	eu, us := startPair(t, "run")
	current := map[string]string{"gust.regions": "true"}
	near := eu.SupervisorOn(t, "e", nimbustest.Host, current, 6700)
	far := us.SupervisorOn(t, "u", nimbustest.Host, current, 6700)
	testbed.Must(t, eu.trySubmit(t, regionalWords+`, "gust.topology.site.conf": {"eu": {"my.zone": "in-eu"}, "us": {"my.zone": "in-us"}}`))
	id := ""
	nimbustest.Until(t, "the record", func() bool {
		for _, s := range eu.gateway.topologies() {
			id = s.ID
		}
		return id != ""
	})
	nimbustest.Until(t, "an acker, a spout and two splitters in eu", func() bool { return near.Executors(id) == 4 })
	nimbustest.Until(t, "the same and four counters in us", func() bool { return far.Executors(id) == 8 })
	text, err := us.Client(t).GetTopologyConf(t.Context(), id)
	testbed.Must(t, err)
	conf, err := config.ParseJSON([]byte(text))
	testbed.Must(t, err)
	if got := conf["my.zone"]; got != "in-us" {
		t.Errorf("my.zone in us is %v", got)
	}
	if strings.Contains(text, "in-eu") {
		t.Errorf("us has a value of eu: %s", text)
	}
}

func TestRegionsThatCannotWorkAreRefusedAtTheSubmit(t *testing.T) {
	t.Parallel()
	eu, _ := startPair(t, "run")
	expect := func(keys, want string) {
		t.Helper()
		if err := eu.trySubmit(t, keys); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", keys, err, want)
		}
	}
	expect(`"gust.topology.regional": ["spout"]`, "names no sites; set gust.topology.sites too")
	expect(`"gust.topology.site.conf": {"eu": {}}`, "names no sites; set gust.topology.sites too")
	expect(`"gust.topology.sites": {"spout": ["eu", "mars"]}, "gust.topology.regional": ["spout"]`, "names site mars")
	expect(`"gust.topology.sites": {"*": "eu"}, "gust.topology.regional": "spout"`, "gust.topology.regional")
	expect(regionalWords+`, "gust.topology.site.conf": {"mars": {}}`, "takes the sites [eu us]")
	expect(regionalWords+`, "gust.kafka.spouts": {"*": {"group.id": "g"}}`, "no spout with a serialized KafkaSpoutConfig")

	eu.stop()
	report := eu.gateway.report()
	report.Terms["us"] = multisite.Terms{Run: true}
	testbed.Must(t, eu.gateway.siteStore.SetReport(t.Context(), report))
	expect(regionalWords, "site us runs gust 0.5.0 or older")
	report.Protocol = 0
	testbed.Must(t, eu.gateway.siteStore.SetReport(t.Context(), report))
	expect(regionalWords, "the gateway of site eu runs gust 0.5.0 or older")
	eu.Supervisor(t, "old", 6700)
	expect(regionalWords, "the supervisor on "+nimbustest.Host+" runs gust 0.5.0 or older")
}
