// SPDX-License-Identifier: Apache-2.0

// This file asks the routes for versions and drains.

package ui

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
)

func TestVersionsAndDrains(t *testing.T) {
	t.Parallel()
	site, id := withWords(t, nil)
	b := serveSite(t, site, nil, func(cfg *Config, _ *Deps) { cfg.GustVersion = "9.9" })
	b.expect(http.StatusOK, `"current":1`, "GET topology/"+id+"/versions")
	b.expect(http.StatusNotFound, "", "GET topology/none-1-1/versions")
	b.expect(http.StatusNotFound, "no earlier version", "POST topology/"+id+"/rollback")
	b.expect(http.StatusForbidden, "csrfToken", "POST machines/drain", "Origin", "http://other.example")
	drain := func(status int, says, body string) {
		t.Helper()
		r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+b.listener.Addr().String()+"/api/v1/machines/drain", strings.NewReader(body))
		testbed.Must(t, err)
		r.Close = true
		answer, err := (&http.Client{Timeout: nimbustest.Limit}).Do(r)
		testbed.Must(t, err)
		text, err := io.ReadAll(answer.Body)
		testbed.Must(t, err, answer.Body.Close())
		if answer.StatusCode != status || !strings.Contains(string(text), says) {
			t.Errorf("%s: %s %s", body, answer.Status, text)
		}
	}
	drain(http.StatusBadRequest, "want a body", `{}`)
	drain(http.StatusNotFound, "no running supervisor", `{"host": "s2"}`)
	drain(http.StatusConflict, "free slot", `{"host": "s1"}`)
	drain(http.StatusOK, `"stuck":true`, `{"host": "s1", "force": true}`)
	b.expect(http.StatusOK, `"host":"s1"`, "GET machines")
	drain(http.StatusOK, `"host":"s1"`, `{"host": "s1", "undo": true}`)
	b.expect(http.StatusOK, `{"drains":[],"supervisor_versions":{},"ui_version":"9.9"}`, "GET machines")
}

func TestAReaderSeesTheEventsOfEarlierVersions(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	site := nimbustest.Start(t, nimbustest.Options{Quiet: true, Conf: config.Conf{config.GustUpdateDrainSecs: int64(1)}})
	supervisor := site.SupervisorOn(t, "s1", nimbustest.Host, map[string]string{"gust.version": "test"}, 6700, 6701)
	conf := config.Conf{config.TopologyReadonlyUsers: []any{"reader"}, config.GustTopologyUpdate: true}
	client := site.Client(t)
	first := nimbustest.Submit(t, client, "words", conf, nimbustest.WordCount(1, 1, 1))
	nimbustest.Until(t, "it is assigned", func() bool { return supervisor.Executors(first) > 0 })
	nimbustest.Submit(t, client, "words", conf, nimbustest.WordCount(1, 1, 1))
	nimbustest.Until(t, "the first version has ended", func() bool {
		_, err := client.GetTopologyConf(t.Context(), first)
		return err != nil
	})
	testbed.Must(t, site.State.AddEvents(t.Context(), []cluster.Event{{Topology: first, Why: "of the first"}, {Topology: "words-9-9", Why: "of a namesake"}}))
	b := serveSite(t, site, config.Conf{config.UiFilter: "gust.ProxyHeader", config.NimbusAuthorizer: acl}, nil)
	for user, want := range map[string]int{"stranger": 0, "reader": 1} {
		if _, body, _ := b.do("GET events", as, user); strings.Count(body, `"of `) != want {
			t.Errorf("%s sees %s", user, body)
		}
	}
}
