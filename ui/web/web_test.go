// SPDX-License-Identifier: Apache-2.0

// This file tests what is served. The page itself is tested in a browser: test/browser.test.js.

package web

import (
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"testing"
)

func ask(t *testing.T, method, target, encodings string) (*httptest.ResponseRecorder, bool) {
	t.Helper()
	w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), method, target, http.NoBody)
	r.Header.Set("Accept-Encoding", encodings)
	return w, Serve(w, r)
}

func TestEveryPageIsServedUnderThePolicy(t *testing.T) {
	t.Parallel()
	source, err := os.ReadFile("src/pages/index.ts")
	names := regexp.MustCompile(`(?m)^  (\w+): \[`).FindAllStringSubmatch(string(source), -1)
	if err != nil || len(names) < 20 {
		t.Fatalf("%d pages found: %v", len(names), err)
	}
	for _, name := range names {
		for _, target := range []string{"/", "/" + name[1], "/" + name[1] + ".html?id=x"} {
			w, ok := ask(t, http.MethodGet, target, "")
			if !ok || !strings.HasPrefix(w.Body.String(), "<!doctype html>") || w.Header().Get("Content-Security-Policy") != policy {
				t.Errorf("%s: %v, %v", target, ok, w.Header())
			}
		}
	}
}

func TestFilesOfThePageArePackedAndKept(t *testing.T) {
	t.Parallel()
	page, _ := ask(t, http.MethodGet, "/", "")
	files := regexp.MustCompile(`/assets/[^"]+`).FindAllString(page.Body.String(), -1)
	if len(files) < 3 || page.Header().Get("Cache-Control") != "no-cache" {
		t.Fatal(files, page.Header())
	}
	for _, file := range files {
		w, ok := ask(t, http.MethodGet, file, "gzip, br")
		h := w.Header()
		if !ok || h.Get("Content-Encoding") != "gzip" || !strings.HasPrefix(w.Body.String(), "\x1f\x8b") || !strings.Contains(h.Get("Cache-Control"), "immutable") {
			t.Errorf("%s: %v, %v", file, ok, h)
		}
	}
}

func TestNothingElseIsServed(t *testing.T) {
	t.Parallel()
	for _, target := range []string{"/healthy", "/topology/", "/assets/", "/assets/..", "/assets/../index.html", "/assets/%2e%2e%2findex.html", "/index.html.gz", "/web.go"} {
		if w, ok := ask(t, http.MethodGet, target, "gzip"); ok || len(w.Header()) > 0 {
			t.Errorf("%s is served", target)
		}
	}
	if _, ok := ask(t, http.MethodPost, "/", ""); ok {
		t.Error("a POST is served")
	}
}
