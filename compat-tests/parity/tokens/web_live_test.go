// SPDX-License-Identifier: Apache-2.0

//go:build live

package tokens

import (
	"net/http"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/plugintest"
)

func TestWebServersUseThePlugins(t *testing.T) {
	home := plugintest.NewHome(t)
	r := newRig(t, config.Conf{
		config.NimbusAuthorizer: plugintest.Authorizer, config.StormPrincipalTolocal: plugintest.Principals, config.StormGroupMappingService: plugintest.Groups,
		config.UiFilter: "gust.ProxyHeader", config.UiFilterParams: map[string]any{"proxies": "127.0.0.1, ::1"},
		config.NimbusAdminsGroups: []any{"team-ann"}, config.GustPluginsChildopts: home.Childopts,
	})
	if out, err := r.try("ui"); err == nil || !strings.Contains(out, plugintest.Authorizer+", which is not in") {
		t.Errorf("a UI without the classes prints %s", out)
	}
	r.env = append(r.env, "STORM_EXT_CLASSPATH_DAEMON="+home.Jar)
	r.startZooKeeper()
	r.start("ui", config.UiPort)
	r.start("logviewer", config.LogviewerPort)
	r.write("logs/nimbus.log", "a line\n")
	for _, c := range []struct {
		port, path, principal string
		want                  int
	}{
		{config.UiPort, "/api/v1/events", "ANN", http.StatusOK},
		{config.UiPort, "/api/v1/events", "mallory", http.StatusForbidden},
		{config.UiPort, "/api/v1/events", "unknown", http.StatusUnauthorized},
		{config.LogviewerPort, "/api/v1/daemondownload?file=nimbus.log", "ANN", http.StatusOK},
		{config.LogviewerPort, "/api/v1/daemondownload?file=nimbus.log", "bob", http.StatusForbidden},
		{config.LogviewerPort, "/api/v1/daemondownload?file=nimbus.log", "throws", http.StatusUnauthorized},
	} {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+r.addr(c.port)+c.path, nil)
		testbed.Must(t, err)
		request.Header.Set("X-Forwarded-User", c.principal)
		response, err := (&http.Client{Timeout: patience}).Do(request)
		testbed.Must(t, err)
		testbed.Must(t, response.Body.Close())
		if response.StatusCode != c.want {
			t.Errorf("%s gets %s for %s, want %d", c.principal, response.Status, c.path, c.want)
		}
	}
	if home.Calls("permit ANN ") == 0 || home.Calls(" from null") > 0 {
		t.Error("the UI does not tell the authorizer the caller's principal and address")
	}
}
