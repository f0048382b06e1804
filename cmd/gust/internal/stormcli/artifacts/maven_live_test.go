// SPDX-License-Identifier: Apache-2.0

//go:build live

package artifacts

import (
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestMavenThroughProxy resolves from a plain HTTP repository that exists only behind a proxy with a login.
func TestMavenThroughProxy(t *testing.T) {
	t.Parallel()
	resolver := Resolver{StormHome: t.TempDir(), Progress: io.Discard}
	// This puts Maven's plug-in into the user's repository, from which the proxy serves it.
	if found, err := resolver.Resolve(t.Context(), Request{Artifacts: "org.slf4j:slf4j-api:2.0.17"}); err != nil || len(found) != 1 {
		t.Fatalf("an artifact of Maven Central gives %v, %v", found, err)
	}
	home, err := os.UserHomeDir()
	if err != nil {
		t.Fatal(err)
	}
	const password = `p<&"$w`
	needs := map[string]string{"app": "", "lib": "", "unwanted": "", "junit": ""}
	for name, scope := range map[string]string{"lib": "runtime", "unwanted": "compile", "junit": "test"} {
		needs["app"] += element("dependency", "groupId", "example", "artifactId", name, "version", "1", "scope", scope)
	}
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name := strings.TrimSuffix(strings.TrimSuffix(path.Base(r.URL.Path), "-1.pom"), "-1.jar")
		dependencies, ours := needs[name]
		switch ours = ours && strings.HasPrefix(r.URL.Path, "/example/"); {
		case r.Header.Get("Proxy-Authorization") != "Basic "+base64.StdEncoding.EncodeToString([]byte("alice:"+password)):
			w.Header().Set("Proxy-Authenticate", `Basic realm="test"`)
			w.WriteHeader(http.StatusProxyAuthRequired)
		case r.Host != "repo.invalid":
			w.WriteHeader(http.StatusForbidden)
		case ours:
			fmt.Fprint(w, wrap("project", element("", "modelVersion", "4.0.0", "groupId", "example", "artifactId", name, "version", "1"),
				wrap("dependencies", dependencies)))
		default:
			http.FileServer(http.Dir(filepath.Join(home, ".m2", "repository"))).ServeHTTP(w, r)
		}
	}))
	defer proxy.Close()
	request := Request{
		Artifacts: "example:app:1^example:unwanted", Repositories: "company^http://repo.invalid/", LocalRepository: filepath.Join(t.TempDir(), "my repo"),
		ProxyURL: proxy.URL, ProxyUsername: "alice", ProxyPassword: password,
	}
	found, err := resolver.Resolve(t.Context(), request)
	want := []Artifact{
		{"example:app:jar:1", filepath.Join(request.LocalRepository, "example/app/1/app-1.jar")},
		{"example:lib:jar:1", filepath.Join(request.LocalRepository, "example/lib/1/lib-1.jar")},
	}
	if err != nil || !slices.Equal(found, want) {
		t.Fatalf("resolved %v, %v; want %v", found, err, want)
	}
	request.Artifacts = "example:nosuch:1"
	if _, err := resolver.Resolve(t.Context(), request); err == nil || !strings.Contains(err.Error(), "example:nosuch") {
		t.Errorf("a missing artifact gives %v", err)
	}
}
