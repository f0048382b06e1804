// SPDX-License-Identifier: Apache-2.0

package httpd

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
)

// request has headers in the form "Name: value|Name: value".
func request(t *testing.T, url, headers string) *http.Request {
	t.Helper()
	ctx := context.WithValue(t.Context(), http.LocalAddrContextKey, &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	r := httptest.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	for header := range strings.SplitSeq(headers, "|") {
		name, value, _ := strings.Cut(header, ": ")
		r.Header.Set(name, value)
	}
	return r
}

func TestWhomAServerAnswers(t *testing.T) {
	t.Parallel()
	own, _ := os.Hostname()
	const (
		inside  = "203.0.113.5:1"
		outside = "198.51.100.5:1"
		browser = "User-Agent: Mozilla/5.0"
	)
	for _, c := range []struct {
		peer, url, headers string
		login              bool
		refusal            string
	}{
		{outside, "http://localhost/", "", false, "gust.trusted.networks, which lack 198.51.100.5"},
		{outside, "http://localhost/", "X-Forwarded-For: 127.0.0.1", false, "which lack 198.51.100.5"},
		{outside, "https://localhost/", "", false, "which lack 198.51.100.5"},
		{outside, "http://other.example/open", browser, false, ""},
		{outside, "http://other.example/", browser, true, ""},
		{inside, "http://other.example/", browser, false, "gust.http.hostnames"},
		{inside, "http://other.example/", "User-Agent: curl/8|Accept-Language: ", false, "gust.http.hostnames"},
		{inside, "http://other.example/", "Origin: http://other.example", false, "gust.http.hostnames"},
		{inside, "http://localhost.other.example/", browser, false, "gust.http.hostnames"},
		{inside, "https://other.example/", browser, false, ""},
		{inside, "http://other.example/", "User-Agent: curl/8", false, ""},
		{inside, "http://other.example/", browser + " WindowsPowerShell/5.1", false, ""},
		{inside, "http://other.example/", "Accept-Language: *|Sec-Fetch-Mode: cors", false, ""},
		{inside, "http://[::1]:8080/", browser, false, ""},
		{inside, "http://" + own + "/", browser, false, ""},
		{inside, "http://Node1.:8080/", browser, false, ""},
		{inside, "http://proxy.example/", browser, false, ""},
	} {
		cfg, err := ForUI(config.Conf{
			config.GustTrustedNetworks: "203.0.113.0/24", config.GustHttpHostnames: []any{"proxy.example"}, config.NimbusSeeds: []any{"node1"},
		})
		if err != nil {
			t.Fatal(err)
		}
		cfg.OpenPaths = []string{"/open"}
		if c.login {
			cfg.Login = &Login{}
		}
		r := request(t, c.url, c.headers)
		r.RemoteAddr = c.peer
		if strings.HasPrefix(c.url, "https") {
			r.TLS = &tls.ConnectionState{}
		}
		got := cfg.admit(Listeners{}, nil, zap.NewNop()).refusal(r)
		if (got == "") != (c.refusal == "") || !strings.Contains(got, c.refusal) {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestCrossSiteRequests(t *testing.T) {
	t.Parallel()
	for headers, want := range map[string]bool{
		"User-Agent: curl/8|Accept: */*":                      false,
		"Sec-Fetch-Site: none|Accept: text/html":              false,
		"Sec-Fetch-Site: cross-site":                          true,
		"Sec-Fetch-Site: same-site":                           true,
		"Origin: http://node1:3774":                           false,
		"Origin: null":                                        true,
		"Referer: http://other.example/page":                  true,
		"Accept-Language: en|Accept: image/avif":              true,
		"Accept-Language: *|Sec-Fetch-Mode: cors|Accept: */*": false,
	} {
		if got := MayBeCrossSite(request(t, "http://node1:3774/drpc/f", headers)); got != want {
			t.Errorf("%s: %t, want %t", headers, got, want)
		}
	}
}
