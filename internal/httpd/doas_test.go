// SPDX-License-Identifier: Apache-2.0

// This file tests who may act as another user.

package httpd

import (
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestDoAsUser(t *testing.T) {
	t.Parallel()
	const portal, admin, ann, forbidden = "X-Forwarded-User: portal", "X-Forwarded-User: ada", "X-Forwarded-User: ann", "403 Forbidden"
	params := map[string]any{"groups.header": "X-Groups", "proxies": "127.0.0.1"}
	conf := config.Conf{
		config.UiFilter: proxyFilter, config.UiFilterParams: params, config.NimbusAdmins: []any{"ada"},
		config.StormPrincipalTolocal:          security + "KerberosPrincipalToLocal",
		config.StormGroupMappingServiceParams: map[string]any{"storm.fixed.group.mapping": map[string]any{"bob": []any{"staff"}}},
		config.NimbusImpersonationAcl: map[string]any{
			"portal": map[string]any{"hosts": []any{"127.0.0.1"}, "groups": []any{"staff"}},
			"ann":    map[string]any{"hosts": []any{"127.0.0.2"}, "groups": []any{"*"}},
		},
	}
	b := serveConf(t, conf)
	b.expect("{bob bob@A.ORG [staff]}", admin, "X-Groups: wheel", "doAsUser: bob@A.ORG")
	b.expect("{ann ann []}", ann, "doAsUser: ann")
	b.expect(forbidden, ann, "doAsUser: ada")
	b.expect(forbidden, portal, "doAsUser: bob")
	b.expect("401 Unauthorized", "doAsUser: ada")
	b.expect("400 Bad Request", admin, "doAsUser:")
	b.expect("400 Bad Request", admin, "doAsUser: "+strings.Repeat("x", maxDoAs+1))
	for header, want := range map[string]string{"X-Other: 1": "{bob bob", "doAsUser: bob": "{bob bob", "doAsUser: ada": "400 Bad Request"} {
		request := "GET /?doAsUser=bob HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n" + admin + "\r\n" + header + "\r\n\r\n"
		if got := b.ended(b.send(request)); !strings.Contains(got, want) {
			t.Errorf("the parameter and %q: %q, want %q", header, got, want)
		}
	}

	b = serveConf(t, config.Merge(conf, config.Conf{config.NimbusImpersonationAuthorizer: security + "authorizer.ImpersonationAuthorizer"}))
	b.expect("{bob bob [staff]}", portal, "doAsUser: bob")
	b.expect(forbidden, portal, "X-Groups: staff", "doAsUser: ada")
	b.expect("does not allow it from 127.0.0.1", ann, "doAsUser: bob")
	b.expect(forbidden, admin, "doAsUser: bob")

	serveConf(t, config.Merge(conf, config.Conf{config.NimbusImpersonationAuthorizer: "com.example.Own"})).expect("works only if", admin, "doAsUser: bob")
	drpc, err := ForDRPC(config.Merge(conf, config.Conf{config.DrpcHttpPort: int64(0), config.DrpcHttpFilter: proxyFilter, config.DrpcHttpFilterParams: params}))
	testbed.Must(t, err)
	serve(t, drpc, nil, tellCaller).expect("allows no impersonation", admin, "doAsUser: bob")
}
