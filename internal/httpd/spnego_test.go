// SPDX-License-Identifier: Apache-2.0

// This file tests the cookie of a Kerberos login, and the parameters of Hadoop's filter that need no keytab.

package httpd

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
)

func TestCookie(t *testing.T) {
	t.Parallel()
	settings := func() *cookies {
		c, err := readCookies(&filterParams{unread: map[string]any{
			"token.validity": 100, "token.max-inactive-interval": "60", "cookie.domain": "example.com", "cookie.persistent": "True",
		}})
		testbed.Must(t, err)
		return c
	}
	c, now := settings(), time.Now()
	issue := func(principal string, at time.Time) string {
		w := httptest.NewRecorder()
		c.set(w, httptest.NewRequest(http.MethodGet, "https://ui.example.com/", http.NoBody), pass{"ann", principal, now.Add(c.validity)}, at)
		return w.Header().Get("Set-Cookie")
	}
	accepts := func(c *cookies, header string, after time.Duration) bool {
		value, _, _ := strings.Cut(header, ";")
		p, ok := c.find(&http.Request{Header: http.Header{"Cookie": {"hadoop.auth=stale; " + value}}}, now.Add(after))
		return ok && p.principal != ""
	}
	first, later := issue("ann@A", now), issue("ann@A", now.Add(50*time.Second))
	for _, attribute := range []string{"Path=/", "Domain=example.com", "Expires=", "HttpOnly", "Secure"} {
		if !strings.Contains(first, attribute) {
			t.Errorf("%s lacks %s", first, attribute)
		}
	}
	for what, holds := range map[string]bool{
		"a fresh cookie is accepted":           accepts(c, first, 59*time.Second),
		"an idle cookie expires":               !accepts(c, first, 61*time.Second),
		"a request extends it":                 accepts(c, later, 99*time.Second),
		"but not past its validity":            !accepts(c, later, 101*time.Second),
		"a changed name is refused":            !accepts(c, strings.Replace(first, "p=ann", "p=bob", 1), 0),
		"another server's cookie is refused":   !accepts(settings(), first, 0),
		"a name cannot add fields to a cookie": issue("ann&p=root@A", now) == "",
	} {
		if !holds {
			t.Errorf("it is not true that %s", what)
		}
	}
}

func TestCookieSecretsThatAreNotUsed(t *testing.T) {
	t.Parallel()
	const good = "0123456789abcdef"
	for warning, params := range map[string]map[string]any{
		"fewer than 16 bytes": {"signature.secret": "hunter2"},
		"no such file":        {"signature.secret.file": "absent"},
		`"zookeeper"`:         {"signer.secret.provider": "zookeeper"},
		"is random":           {"signer.secret.provider": "random", "signature.secret": good},
	} {
		p := &filterParams{unread: params}
		secret := string(readCookieSecret(p))
		if len(secret) < leastSecret || secret == good || len(p.warnings) != 1 || !strings.Contains(p.warnings[0], warning) {
			t.Errorf("warnings %q, want %q", p.warnings, warning)
		}
	}
}
