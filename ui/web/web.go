// SPDX-License-Identifier: Apache-2.0

// This file serves the built files as they are embedded: gzipped.

package web

import (
	"compress/gzip"
	"embed"
	"io"
	"io/fs"
	"net/http"
	"path"
	"strconv"
	"strings"
)

//go:embed dist
var dist embed.FS

// policy lets the page load its own files and ask its own server, and no text become code or markup.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; form-action 'self'; base-uri 'none'; " +
	"frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'"

// Serve answers a GET or HEAD. The name of a page, such as /topology or Storm's /topology.html, gets the one document, which finds out by itself what to
// show; /assets/NAME gets a file. For any other request it writes nothing and returns false.
func Serve(w http.ResponseWriter, r *http.Request) bool {
	name, cache := "index.html", "no-cache"
	switch dir, last := path.Split(r.URL.Path); {
	case r.Method != http.MethodGet && r.Method != http.MethodHead:
		return false
	case dir == "/assets/":
		if name = "assets/" + last; path.Ext(last) != ".txt" {
			cache = "max-age=31536000, immutable" // the name has a hash of the content
		}
	case dir != "/" || !isPage(strings.TrimSuffix(last, ".html")):
		return false
	}
	file, err := dist.Open("dist/" + name + ".gz")
	if err != nil {
		return false
	}
	defer func() { _ = file.Close() }() // it is in memory
	h := w.Header()
	h.Set("Content-Type", contentType(name))
	h.Set("Cache-Control", cache)
	h.Set("Vary", "Accept-Encoding")
	h.Set("Content-Security-Policy", policy)
	h.Set("Referrer-Policy", "same-origin")
	_ = send(w, r, file) // only the connection can fail, and then nobody is there to tell
	return true
}

func send(w http.ResponseWriter, r *http.Request, file fs.File) error {
	var body io.Reader = file
	info, err := file.Stat()
	if err != nil {
		return err
	}
	if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
		w.Header().Set("Content-Encoding", "gzip")
		w.Header().Set("Content-Length", strconv.FormatInt(info.Size(), 10))
	} else if body, err = gzip.NewReader(file); err != nil {
		return err
	}
	_, err = io.Copy(w, body)
	return err
}

// isPage knows the names of src/pages/index.ts. Others are not found, so that a probe with a wrong path does not take the page for health.
func isPage(name string) bool {
	switch name {
	case "", "topologies", "topology", "component", "executor", "worker", "supervisors", "supervisor", "nimbus", "owners", "owner", "configuration",
		"sites", "site", "state", "events", "logs", "log", "search",
		"index", "visualize", "search_result", "deep_search_result", "logviewer", "logviewer_search", "flux":
		return true
	}
	return false
}

// contentType does not ask package mime, whose answers depend on the machine.
func contentType(name string) string {
	switch path.Ext(name) {
	case ".html":
		return "text/html; charset=utf-8"
	case ".js":
		return "text/javascript; charset=utf-8"
	case ".css":
		return "text/css; charset=utf-8"
	case ".svg":
		return "image/svg+xml"
	}
	return "text/plain; charset=utf-8"
}
