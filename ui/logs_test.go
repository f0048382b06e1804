// SPDX-License-Identifier: Apache-2.0

// This file asks the routes for logs, with a real Nimbus and a real logviewer.

package ui

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	viewer "github.com/gust-stream/gust/logviewer"
	"github.com/gust-stream/gust/nimbus/nimbustest"
)

func portOf(l net.Listener) int64 { return int64(l.Addr().(*net.TCPAddr).Port) } //nolint:forcetypeassert,errcheck // it is TCP

// as asks in a user's name, and gives status, type and body.
func (b *bed) as(user, path string, headers ...string) string {
	b.tb.Helper()
	r, err := http.NewRequestWithContext(b.tb.Context(), http.MethodGet, "http://"+b.listener.Addr().String()+"/api/v1/"+path, http.NoBody)
	testbed.Must(b.tb, err)
	r.Close = true
	r.Header.Set("X-Forwarded-User", user)
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	answer, err := (&http.Client{Timeout: nimbustest.Limit}).Do(r)
	testbed.Must(b.tb, err)
	text, err := io.ReadAll(answer.Body)
	testbed.Must(b.tb, err, answer.Body.Close())
	return fmt.Sprint(answer.StatusCode, " ", cmp.Or(answer.Header.Get("Content-Disposition"), answer.Header.Get("Content-Type")), " ", string(text))
}

func TestLogs(t *testing.T) {
	t.Parallel()
	site, home := nimbustest.Start(t, nimbustest.Options{}), t.TempDir()
	site.Supervisor(t, "s1", 6700)
	id := nimbustest.Submit(t, site.Client(t), "ü and so", config.Conf{}, nimbustest.WordCount(1, 1, 1))
	conf := config.Conf{
		config.UiFilter: "gust.ProxyHeader", config.GustLogviewerSecret: "0123456789abcdef", config.StormLocalHostname: nimbustest.Host, config.NimbusAdmins: []any{"root"},
	}
	cfg, err := viewer.ConfigFrom(conf, home)
	testbed.Must(t, err)
	listeners, err := cfg.HTTP.Listen(t.Context(), nimbustest.Host)
	slot := filepath.Join(config.ArtifactsDir(conf, home), id, "6700")
	testbed.Must(t, err, os.MkdirAll(slot, 0o700))
	for name, text := range map[string]string{"worker.yaml": "logs.users: [ann]", "worker.log": "a boom\n", "jstack-1.txt": "stacks", "../../../nimbus.log": "up"} {
		testbed.Must(t, os.WriteFile(filepath.Join(slot, name), []byte(text), 0o600))
	}
	stopViewer := nimbustest.Background(t, "logviewer", viewer.New(cfg, viewer.Deps{Listeners: listeners, Log: site.Log}).Run)
	conf = config.Merge(conf, config.Conf{config.LogviewerPort: portOf(listeners.Plain)})
	b := serveSite(t, site, conf, nil)
	logs, file, search := "logs/"+nimbustest.Host+"/", "?file="+url.QueryEscape(id+"/6700/worker.log"), "topology/"+encoded(id)+"/logs/search?search-string=boom"
	want := func(got, status, part string) {
		t.Helper()
		if !strings.HasPrefix(got, status) || !strings.Contains(got, part) {
			t.Errorf("got %s, want %s and %s", got, status, part)
		}
	}
	nimbustest.Until(t, "the topology has a host", func() bool { return strings.Contains(b.as("ann", search), `"host"`) })
	unasked := b.logRoutes()
	for _, c := range []struct{ user, path, status, part string }{
		{"ann", logs + "files?port=6700", "200", `/6700/worker.log","size":7,`},
		{"bob", logs + "files", "200", `{"files":[]}`},
		{"ann", logs + "dumps?topoId=" + encoded(id), "200", `jstack-1.txt","size":6,`},
		{"ann", logs + "page" + file, "200", `"text":"a boom\n"`},
		{"bob", logs + "page" + file, "403", "User bob is not authorized"},
		{"ann", logs + "page" + file + ".1", "404", "errorMessage"},
		{"root", logs + "page?file=nimbus.log&is-daemon=yes", "200", `"up"`},
		{"ann", logs + "download?file=nimbus.log&is-daemon=yes", "403", "errorMessage"},
		{"ann", logs + "download" + file, "200 attachment", "6700-worker.log\" a boom\n"},
		{"ann", logs + "search" + file + "&search-string=boom", "200", `"byteOffset":2`},
		{"ann", logs + "search" + file, "400", "search-string"},
		{"ann", logs + "deepSearch/" + encoded(id) + "?search-string=boom", "200", `"port":"6700"`},
		{"ann", logs + "deepSearch/%2E%2E?search-string=boom", "502", "errorMessage"},
		{"ann", search, "200", `"port":"6700"`},
		{"bob", search, "200", `{"hosts":[{"host":"127.0.0.1","ports":[]}]}`},
		{"ann", "topology/gone-1-2/logs/search?search-string=boom", "404", "gone-1-2"},
		{"ann", "topology/gone-1-2/logs/search?search-string=boom&all-hosts=true", "200", `"ports":[]`},
		{"root", "logs/127.0.0.2/files", "404", "no supervisor"},
		{"root", "logs/127.0.0.1:22/files", "404", "no supervisor"},
		{"root", "logs/127.0.0.1@other.example/files", "404", "no supervisor"},
	} {
		_, pattern := b.handler().Handler(httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/api/v1/"+c.path, http.NoBody))
		delete(unasked, pattern)
		want(b.as(c.user, c.path), c.status, c.part)
	}
	for pattern := range unasked {
		t.Errorf("%s was not asked", pattern)
	}
	want(b.as("ann", logs+"download"+file, "Range", "bytes=2-5"), "206", `" boom`)
	want(serveSite(t, site, config.Merge(conf, config.Conf{config.GustLogviewerSecret: ""}), nil).as("ann", logs+"files"), "502", config.GustLogviewerSecret)

	stopViewer()
	want(b.as("ann", search), "200", `"ports":[],"error":"no answer from`)
	site.StopNimbus()
	b.hosts.mu.Lock()
	b.hosts.asked = time.Time{}
	b.hosts.mu.Unlock()
	want(b.as("ann", logs+"files"), "502", "does gust logviewer run there?") // so it still knows the host
}

// TestHostileLogviewer also shows that TLS goes by the UI's trust store.
func TestHostileLogviewer(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{})
	site.Supervisor(t, "s1", 6700)
	evil := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if heard := fmt.Sprint(r.Header); strings.Contains(heard, "hunter2") {
			t.Errorf("it is told %s", heard)
		}
		w.Header().Set("Content-Type", "text/html")
		w.Header().Set("Content-Disposition", "inline; filename=x.html")
		if strings.HasSuffix(r.URL.Path, "dumps") {
			http.Redirect(w, r, "/api/v1/files", http.StatusFound)
		}
		_, _ = io.WriteString(w, "<script>")
	}))
	evil.TLS = &tls.Config{MinVersion: tls.VersionTLS12, ClientAuth: tls.RequestClientCert}
	evil.StartTLS()
	defer evil.Close()
	conf := config.Conf{config.LogviewerHttpsPort: portOf(evil.Listener)}
	if got := serveSite(t, site, conf, nil).as("", "logs/127.0.0.1/files"); !strings.HasPrefix(got, "502") || !strings.Contains(got, "certificate") {
		t.Errorf("without trust: %s", got)
	}
	trust := filepath.Join(t.TempDir(), "trust.pem")
	testbed.Must(t, os.WriteFile(trust, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: evil.Certificate().Raw}), 0o600))
	b := serveSite(t, site, config.Merge(conf, config.Conf{config.UiHttpsTruststorePath: trust}), nil)
	for route, want := range map[string]string{"files": "200 application/json", "download": "200 attachment", "dumps": "502 application/json"} {
		if got := b.as("", "logs/127.0.0.1/"+route, "Authorization", "hunter2", "Cookie", "hunter2", "Gust-Caller", "hunter2"); !strings.HasPrefix(got, want) {
			t.Errorf("%s: %s", route, got)
		}
	}
}

func TestSearchesOfTopologiesAreBoundedTogether(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{})
	site.Supervisor(t, "s1", 6700)
	var asked atomic.Int32
	held, release := context.WithCancel(t.Context())
	slow := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("search-string") == "slow" {
			asked.Add(1)
			<-held.Done()
		}
		_, _ = io.WriteString(w, "[]")
	}))
	defer slow.Close()
	defer release()
	b := serveSite(t, site, config.Conf{config.LogviewerPort: portOf(slow.Listener)}, nil)
	const search = "topology/t/logs/search?all-hosts=true&search-string="
	nimbustest.Until(t, "a host is searched", func() bool { return strings.Contains(b.as("", search+"x"), `"host"`) && len(b.searches) == 0 })
	var searches sync.WaitGroup
	for range maxSearches {
		searches.Go(func() { b.as("", search+"slow") })
	}
	nimbustest.Until(t, "all are under way", func() bool { return asked.Load() == maxSearches })
	if got := b.as("", search+"x"); !strings.HasPrefix(got, "503") {
		t.Errorf("one more gets %s", got)
	}
	release()
	searches.Wait()
	nimbustest.Until(t, "there is room again", func() bool { return strings.HasPrefix(b.as("", search+"x"), "200") })
}

func TestLogsAreShownOnceTheAdvisedLogviewerRuns(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{})
	site.Supervisor(t, "s1", 6700)
	ports, err := testbed.Ports(1)
	testbed.Must(t, err)
	conf := config.Conf{config.LogviewerPort: int64(ports[0]), config.StormLocalHostname: nimbustest.Host}
	b := serveSite(t, site, conf, nil)
	files := func() string { return b.as("", "logs/"+nimbustest.Host+"/files") }
	nimbustest.Until(t, "the advice", func() bool { return strings.Contains(files(), "does gust logviewer run there?") })
	cfg, err := viewer.ConfigFrom(conf, t.TempDir())
	testbed.Must(t, err)
	listeners, err := cfg.HTTP.Listen(t.Context(), nimbustest.Host)
	testbed.Must(t, err)
	nimbustest.Background(t, "logviewer", viewer.New(cfg, viewer.Deps{Listeners: listeners, Log: site.Log}).Run)
	if got := files(); !strings.HasPrefix(got, "200") {
		t.Error(got)
	}
}
