// SPDX-License-Identifier: Apache-2.0

// This file tries who may read what, and what a worker can put into its directory.

package logviewer

import (
	"context"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/httpd"
	"github.com/gust-stream/gust/internal/testbed"
)

const (
	user   = "X-Forwarded-User"
	secret = "0123456789abcdef"
)

// guarded has ann's topology and bob's, whose files say "hidden".
func guarded(tb testing.TB) *bed {
	tb.Helper()
	b := start(tb, config.Conf{
		config.UiFilterParams: map[string]any{"proxies": "127.0.0.1"},
		config.UiFilter:       "gust.ProxyHeader", config.GustLogviewerSecret: secret,
		config.StormGroupMappingService: "org.apache.storm.security.auth.FixedGroupsMapping",
		config.StormGroupMappingServiceParams: map[string]any{"storm.fixed.group.mapping": map[string]any{
			"op": []any{"admins"}, "reader": []any{"readers"}, "mate": []any{"team"},
		}},
		config.NimbusAdmins: []any{"root"}, config.NimbusAdminsGroups: []any{"admins"}, config.LogsUsers: []any{"auditor"}, config.LogsGroups: []any{"readers"},
	}, nil)
	b.write("ann/1/worker.yaml", "logs.users: [ann]", "ann/1/worker.log", "mine",
		"bob/2/worker.yaml", "logs.users: [bob]\nlogs.groups: [team]\n# hidden", "bob/2/worker.log", "hidden", "bob/2/heap.bin", "hidden", "../nimbus.log", "hidden")
	return b
}

func TestWhoMayRead(t *testing.T) {
	t.Parallel()
	b := guarded(t)
	slot, daemon := "root op auditor reader bob mate", "root op"
	unchecked, mux := b.routes(), http.NewServeMux()
	for pattern, h := range unchecked {
		mux.Handle(pattern, h)
	}
	for _, c := range []struct{ path, shows, readers, refusal string }{
		{"/api/v1/log?file=bob/2/worker.log", "hidden", slot, "403"},
		{"/api/v1/log?file=bob/2/worker.yaml", "hidden", slot, "403"},
		{"/api/v1/page?file=bob/2/worker.log", "hidden", slot, "403"},
		{"/api/v1/download?file=bob/2/heap.bin", "hidden", slot, "403"},
		{"/api/v1/download?file=bob/2/none", "404", slot, "403"},
		{"/api/v1/dumps/bob/h:2", "heap.bin", slot, "403"},
		{"/api/v1/dumps/bob/h:2/heap.bin", "hidden", slot, "403"},
		{"/api/v1/search?file=bob/2/worker.log&search-string=h", "idden", slot, `403 {"error":"No Authorization"`},
		{searchPath + "?file=bob/2/worker.log&search=h", "idden", slot, "403"},
		{"/api/v1/deepSearch/bob?search-string=h", "idden", slot, "200 []"},
		{"/api/v1/listLogs", "bob/2", slot, "200"},
		{"/api/v1/searchLogs", "bob/2", slot, "200"},
		{"/api/v1/files", "bob/2", slot, "200"},
		{"/api/v1/dumps", "bob/2", slot, "200"},
		{"/", "bob/2", slot, "200"},
		{"/", "nimbus.log", daemon, "200"},
		{"/api/v1/daemonlog?file=nimbus.log", "hidden", daemon, "403"},
		{"/api/v1/daemondownload?file=nimbus.log", "hidden", daemon, "403"},
		{"/api/v1/search?file=nimbus.log&is-daemon=yes&search-string=h", "idden", daemon, "403"},
		{"/api/v1/page?file=nimbus.log&is-daemon=yes", "hidden", daemon, "403"},
		{"/api/v1/files?is-daemon=yes", "nimbus.log", daemon, "403"},
	} {
		_, pattern := mux.Handler(b.request(t.Context(), c.path))
		delete(unchecked, pattern)
		for name := range strings.FieldsSeq(slot + " ann") {
			got, may := b.get(c.path, user, name), strings.Contains(c.readers, name)
			if strings.Contains(got, c.shows) != may || !may && !strings.HasPrefix(got, c.refusal) {
				t.Errorf("%s for %s: %s", c.path, name, got)
			}
		}
		if got := b.get(c.path); !strings.HasPrefix(got, "401") {
			t.Errorf("%s for nobody: %s", c.path, got)
		}
	}
	for pattern := range unchecked {
		t.Errorf("the table does not say who may use %s", pattern)
	}
	if _, err := ConfigFrom(config.Conf{config.NimbusAuthorizer: "a.SimpleACLAuthorizer"}, ""); err == nil {
		t.Error("an authorizer without a login is taken")
	}
}

func TestVouchers(t *testing.T) {
	t.Parallel()
	b := guarded(t)
	const path = "/api/v1/download?file=bob/2/worker.log"
	for _, c := range []struct {
		secret          httpd.Secret
		name, url, want string
		age             time.Duration
	}{
		{secret, "mate", "//node7" + path, "200", 0},
		{secret, "ann", "//node7" + path, "403", 0},
		{secret + "x", "bob", "//node7" + path, "401", 0},
		{"", "bob", "//node7" + path, "401", 0},
		{secret, "bob", "//node8" + path, "401", 0},
		{secret, "bob", "//node7" + path + ".err", "401", 0},
		{secret, "bob", "//node7" + path, "401", time.Hour},
	} {
		sent, r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http:"+c.url, http.NoBody), b.request(t.Context(), path)
		c.secret.Vouch(sent, httpd.Caller{Name: c.name}, time.Now().Add(-c.age))
		r.Header = sent.Header
		if got := b.do(r); !strings.HasPrefix(got, c.want) {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

// traps puts into ann's directories what leads to bob's files, or would hold a reader up, and gives the names.
func (b *bed) traps() []string {
	b.tb.Helper()
	b.write("../../outside.log", "hidden", "ann/3/worker.log", "hidden", "ann/4/worker.log", "hidden", "ann/5/worker.log", "hidden")
	testbed.Must(b.tb, os.Symlink(b.path("../../outside.log"), b.path("ann/1/worker.log.1")), os.Symlink("../../bob/2/worker.log", b.path("ann/1/worker.log.2")),
		os.Symlink("../../bob/2", b.path("ann/1/dir")), os.Symlink("../bob/2", b.path("ann/2")), os.Symlink("bob", b.path("link")),
		os.Symlink("/dev/zero", b.path("ann/1/worker.log.3")), syscall.Mkfifo(b.path("ann/1/worker.log.4"), 0o600), os.Mkdir(b.path("ann/1/worker.log.5"), 0o700),
		syscall.Mkfifo(b.path("ann/3/worker.yaml"), 0o600), os.Symlink("../1/worker.yaml", b.path("ann/4/worker.yaml")))
	return []string{
		"ann/1/worker.log.1", "ann/1/worker.log.2", "ann/1/worker.log.3", "ann/1/worker.log.4", "ann/1/worker.log.5", "ann/1/worker.log.4/x", "ann/1/dir/worker.log",
		"ann/2/worker.log", "link/2/worker.log", "ann/3/worker.log", "ann/4/worker.log", "ann/5/worker.log", "ann/1/../../bob/2/worker.log",
		"ann%2F1%2F..%2F..%2Fbob%2F2%2Fworker.log", "../nimbus.log", "./../nimbus.log", "../../outside.log", b.path("bob/2/worker.log"), "ann/1/worker.log\x00", "ann/1/", "",
	}
}

func TestNothingLeadsOutOfASlot(t *testing.T) {
	t.Parallel()
	testbed.NeedRoot(t, "to give files to another user")
	b := guarded(t)
	files := b.traps()
	// This is a hard link to another user's file.
	testbed.Must(t, os.Link(b.path("bob/2/worker.log"), b.path("ann/1/worker.log.6")), os.Chown(b.path("bob/2/worker.log"), 4711, 4711))
	for _, file := range append(files, "ann/1/worker.log.6") {
		for _, route := range []string{"log?", "page?", "download?", "search?search-string=h&"} {
			if got := b.get("/api/v1/"+route+"file="+url.QueryEscape(file), user, "ann"); !strings.HasPrefix(got, "404") {
				t.Errorf("%s%q: %s", route, file, got)
			}
		}
	}
	for _, file := range []string{"../outside.log", "workers-artifacts/bob/2/worker.log", "workers-artifacts", "..", b.path("../../outside.log")} {
		if got := b.get("/api/v1/daemondownload?file="+url.QueryEscape(file), user, "root"); !strings.HasPrefix(got, "404") {
			t.Errorf("daemon's %q: %s", file, got)
		}
	}
	for path, want := range map[string]string{
		"listLogs":           `200 ["ann/1/worker.log","ann/1/worker.log.6","ann/1/worker.yaml"]`,
		"listLogs?topoId=..": "200 []",
		"deepSearch/ann?search-string=h&search-archived=on": `200 [{"fileOffset":2,"searchString":"h","matches":[]}]`,
		"dumps/ann/h:1/..%2F..%2Fbob%2F2%2Fheap.bin":        "404",
	} {
		if got := b.get("/api/v1/"+path, user, "ann"); !strings.HasPrefix(got, want) {
			t.Errorf("%s: %s", path, got)
		}
	}
}

// TestFileThatTurnsIntoALink changes a name between the look and the open.
func TestFileThatTurnsIntoALink(t *testing.T) {
	t.Parallel()
	b := guarded(t)
	ctx, cancel := context.WithCancel(t.Context())
	var worker sync.WaitGroup
	defer worker.Wait()
	defer cancel()
	own, next, name := b.path("ann/1/worker.log"), b.path("ann/1/next"), b.path("ann/1/x.log")
	worker.Go(func() {
		for ctx.Err() == nil {
			for _, put := range []func() error{
				func() error { return os.Symlink("../../bob/2/worker.log", next) }, func() error { return os.Link(own, next) },
				func() error { return syscall.Mkfifo(next, 0o600) }, func() error { return os.Symlink("worker.yaml", next) },
			} {
				if err := put(); err != nil || os.Rename(next, name) != nil {
					t.Error("the name was not changed", err)
					return
				}
			}
		}
	})
	dir, err := openDirectory(b.cfg.layout.Artifacts, "ann", "1")
	testbed.Must(t, err)
	defer dir.close()
	for opened := 0; opened < 200 && !t.Failed(); {
		if file, info, err := dir.open("x.log"); err == nil {
			if opened++; info.Size() != int64(len("mine")) {
				t.Errorf("opened %+v", info)
			}
			testbed.Must(t, file.Close())
		}
	}
}

func FuzzRequest(f *testing.F) {
	b := guarded(f)
	for i, file := range b.traps() {
		f.Add([]string{"log", "page", "download", "search"}[i%4] + "?search-string=h&start=-5&length=3&file=" + url.QueryEscape(file))
	}
	f.Add("deepSearch/ann?search-string=h&port=1&search-archived=on&start-file-offset=-1&start-byte-offset=9")
	f.Add("log?file=ann/1/worker.log&start=-2305843009213693952&length=2305843009213693951&grep=m")
	f.Add("log?file=ann/1/worker.log")
	handler := b.handler()
	f.Fuzz(func(t *testing.T, path string) {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "/api/v1/"+path, http.NoBody)
		if err != nil || strings.Contains(r.URL.Path+r.URL.Query().Encode(), "idden") {
			return
		}
		r.RemoteAddr, r.Header[user] = "127.0.0.1:1", []string{"ann"}
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, r)
		if strings.Contains(strings.ReplaceAll(w.Body.String(), `<input type="hidden"`, ""), "idden") { // a page has such fields of its own
			t.Error(w.Body)
		}
	})
}
