// SPDX-License-Identifier: Apache-2.0

// This file asks as users with different rights, and as pages of others would have a browser ask.

package ui

import (
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/balance"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/httpd"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
)

// do makes a request such as "GET cluster/summary"; headers are names and values in turn.
func (b *bed) do(request string, headers ...string) (status int, body string, header http.Header) {
	b.tb.Helper()
	method, path, _ := strings.Cut(request, " ")
	r, err := http.NewRequestWithContext(b.tb.Context(), method, "http://"+b.listener.Addr().String()+"/api/v1/"+path, http.NoBody)
	testbed.Must(b.tb, err)
	r.Close = true
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	answer, err := (&http.Client{Timeout: 2 * nimbustest.Limit}).Do(r)
	testbed.Must(b.tb, err)
	text, err := io.ReadAll(answer.Body)
	testbed.Must(b.tb, err, answer.Body.Close())
	return answer.StatusCode, string(text), answer.Header
}

func (b *bed) expect(status int, says, request string, headers ...string) {
	b.tb.Helper()
	if got, body, _ := b.do(request, headers...); got != status || !strings.Contains(body, says) {
		b.tb.Errorf("%s %q: %d %.300s, want %d with %q", request, headers, got, body, status, says)
	}
}

// withWords is the site eu with a topology whose workers are assigned.
func withWords(t *testing.T, conf config.Conf) (site *nimbustest.Site, id string) {
	t.Helper()
	site = nimbustest.Start(t, nimbustest.Options{Quiet: true, Conf: config.Conf{config.GustSiteName: "eu"}})
	supervisor := site.Supervisor(t, "s1", 6700)
	id = nimbustest.Submit(t, site.Client(t), "words", conf, nimbustest.WordCount(1, 1, 1))
	nimbustest.Until(t, "it is assigned", func() bool { return supervisor.Executors(id) > 0 })
	return site, id
}

const as = "X-Forwarded-User"

func TestRights(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	site, id := withWords(t, config.Conf{config.TopologyGroups: []any{"team"}, config.TopologyReadonlyUsers: []any{"reader"}})
	testbed.Must(t, site.State.AddEvents(t.Context(), []cluster.Event{{Topology: id, Why: "of words"}, {Topology: "gone-1-1", Why: "of gone"}}))
	b := serveSite(t, site, config.Conf{
		config.UiFilter: "gust.ProxyHeader", config.NimbusAuthorizer: acl, config.NimbusAdmins: []any{"admin"},
		config.NimbusGroups: []any{"staff"}, config.StormGroupMappingService: "org.apache.storm.security.auth.FixedGroupsMapping",
		config.StormGroupMappingServiceParams: map[string]any{"storm.fixed.group.mapping": map[string]any{
			"member": []any{"staff", "team"}, "reader": []any{"staff"}, "colleague": []any{"staff"},
		}},
	}, nil)
	weakest := []string{"stranger", "colleague", "reader", "member", "admin"}
	first := map[httpd.Right]int{httpd.SeeCluster: 1, httpd.SeeTopology: 2, httpd.ChangeTopology: 3, httpd.Administer: 4}
	for pattern, route := range b.routes() {
		if first[route.right] == 0 && !route.anyUser {
			t.Errorf("%s has no rule", pattern)
		}
		if !strings.Contains(pattern, "/api/v1/") {
			continue
		}
		names := []string{id}
		if route.since != "" { // these have a way of their own to look a name up
			names = append(names, "eu%2Fwords")
		}
		for _, topology := range names {
			request := strings.NewReplacer("/api/v1/", "", "{id}", topology, "{", "", "}", "").Replace(pattern)
			b.expect(http.StatusUnauthorized, "", request)
			for i, user := range weakest {
				if allowed := route.anyUser || i >= first[route.right]; !allowed {
					b.expect(http.StatusForbidden, "'"+user+"' user is not authorized", request, as, user)
				} else if route.handler == nil {
					if status, body, _ := b.do(request, as, user); status == http.StatusForbidden || status == http.StatusUnauthorized {
						t.Errorf("%s as %s: %d %s", request, user, status, body)
					}
				}
			}
		}
	}
	b.expect(http.StatusForbidden, "", "POST topology/"+id+"/kill/0", as, "reader") // so the table's rights are not only held against themselves
	b.expect(http.StatusForbidden, "", "GET topology/"+id, as, "colleague")
	b.expect(http.StatusOK, `"user":"reader"`, "GET topology/eu%2Fwords", as, "reader")
	b.expect(http.StatusInternalServerError, "NotAlive", "GET topology/us%2Fwords", as, "admin")
	b.expect(http.StatusOK, `"workers":[]`, "GET supervisor?id=s1", as, "colleague")
	b.expect(http.StatusOK, `"componentNumTasks":{`, "GET supervisor?id=s1", as, "reader")
	for user, want := range map[string]int{"colleague": 0, "reader": 1, "admin": 2} {
		if _, body, _ := b.do("GET events", as, user); strings.Count(body, `"of `) != want {
			t.Errorf("%s sees %s", user, body)
		}
	}
	testbed.Must(t, sitestore.New(site.State).SetReport(t.Context(), sitestore.Report{
		Site: "eu", Flows: []multisite.Flow{{Topology: id}}, Parts: []multisite.Part{{Topology: id}}, Advice: &balance.Advice{Slide: &multisite.Slide{}, Why: id},
	}))
	for user, want := range map[string]int{"colleague": 0, "reader": 2, "admin": 3} {
		if status, body, _ := b.do("GET sites", as, user); status != http.StatusOK || strings.Count(body, id) != want {
			t.Errorf("%s sees %s", user, body)
		}
	}
	b.expect(http.StatusOK, `"topologyId":"`+id+`"`, "POST topology/eu%2Fwords/kill/0", as, "member")
}

func TestPagesOfOthersDoNothing(t *testing.T) {
	t.Parallel()
	site, id := withWords(t, nil)
	b := serveSite(t, site, config.Conf{config.UiFilter: "gust.ProxyHeader"}, nil)
	token := func(user string) string {
		var session map[string]any
		_, body, _ := b.do("GET session", as, user)
		testbed.Must(t, json.Unmarshal([]byte(body), &session))
		text, _ := session["csrfToken"].(string)
		return text
	}
	deactivate, restart := "POST topology/"+id+"/deactivate", "GET topology/"+id+"/profiling/restartworker/h:1"
	for _, browser := range [][]string{
		{"Origin", "http://other.example"},
		{"Origin", "null"},
		{"Sec-Fetch-Site", "cross-site"},
		{"User-Agent", "Mozilla/5.0", "Accept-Language", ""}, // an image, over plain HTTP
		{"Origin", "http://other.example", tokenHeader, token("bob")},
	} {
		for _, request := range []string{deactivate, restart} {
			b.expect(http.StatusForbidden, "csrfToken", request, append(browser, as, "ann")...)
		}
	}
	b.expect(http.StatusOK, `"status":"ACTIVE"`, "GET topology/"+id, as, "ann", "Origin", "http://other.example")
	b.expect(http.StatusOK, "success", deactivate, as, "ann", "Origin", "http://localhost", tokenHeader, token("ann"))
	b.expect(http.StatusOK, "ok", restart, as, "ann", "User-Agent", "Mozilla/5.0 PowerShell/7.4")
	serveSite(t, site, config.Conf{config.UiActionsEnabled: false}, nil).expect(http.StatusForbidden, config.UiActionsEnabled, deactivate)
}

func TestJSONPOnlyWhenAskedFor(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{Quiet: true})
	plain, padded := serveSite(t, site, nil, nil), serveSite(t, site, config.Conf{config.GustUiJsonp: true}, nil)
	for _, c := range []struct {
		b                     *bed
		request, begins, kind string
	}{
		{plain, "GET history/summary?callback=f", "{", "json"},
		{padded, "GET history/summary?callback=a.f", `a.f({"topo-history":[]});`, "javascript"},
		{padded, "GET history/summary?callback=alert(1)//", "{", "json"},
		{padded, "GET session?callback=f", "{", "json"},
	} {
		if _, body, header := c.b.do(c.request); !strings.HasPrefix(body, c.begins) || !strings.Contains(header.Get("Content-Type"), c.kind) {
			t.Errorf("%s: %s %v", c.request, body, header)
		}
	}
}
