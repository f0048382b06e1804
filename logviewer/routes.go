// SPDX-License-Identifier: Apache-2.0

// This file has the table of routes, reads parameters, and makes HTTP of values and errors.

package logviewer

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"github.com/gust-stream/gust/internal/httpd"
)

// handler writes an answer, or has written nothing and returns an error.
type handler func(http.ResponseWriter, *http.Request) error

// routes returns the handlers by their paths. Each reaches files only through access.go, which checks the caller.
func (s *Server) routes() map[string]http.Handler {
	return map[string]http.Handler{
		// Storm's.
		"/api/v1/log":                        s.inHTML(s.logPage(false)),
		"/api/v1/daemonlog":                  s.inHTML(s.logPage(true)),
		"/api/v1/download":                   s.inHTML(s.download(false)),
		"/api/v1/daemondownload":             s.inHTML(s.download(true)),
		"/api/v1/dumps/{id}/{worker}":        s.inHTML(s.dumpsPage),
		"/api/v1/dumps/{id}/{worker}/{file}": s.inHTML(s.downloadDump),
		"/api/v1/listLogs":                   s.answer(s.listLogs, true),
		"/api/v1/searchLogs":                 s.answer(s.listLogs, true),
		"/api/v1/search":                     s.fewAtOnce(s.answer(s.search, true)),
		"/api/v1/deepSearch/{id}":            s.fewAtOnce(s.answer(s.deepSearch, true)),
		searchPath:                           s.fewAtOnce(s.inHTML(s.searchPage)),
		// gust's.
		"/{$}":          s.inHTML(s.frontPage),
		"/api/v1/files": s.answer(s.files, false),
		"/api/v1/dumps": s.answer(s.dumps, false),
		"/api/v1/page": http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if err := s.page(w, r); err != nil {
				s.failJSON(w, err, false, "")
			}
		}),
	}
}

func (s *Server) handler() http.Handler {
	mux := http.NewServeMux()
	for pattern, h := range s.routes() {
		mux.Handle("GET "+pattern, h)
	}
	return s.cfg.secret.Guard(s.cfg.HTTP.Login, s.cfg.host, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "no-cache, no-store")
		w.Header().Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; form-action 'self'")
		mux.ServeHTTP(w, r)
	}))
}

// refusalError is a fault with a status of its own. storm is the status on Storm's routes.
type refusalError struct {
	error
	status, storm int
}

func refuse(status int, format string, args ...any) error {
	return refusalError{fmt.Errorf(format, args...), status, status}
}

// stormFails is a bad request to which Storm answers 500.
func stormFails(format string, args ...any) error {
	return refusalError{fmt.Errorf(format, args...), http.StatusBadRequest, http.StatusInternalServerError}
}

// statusOf gives the status and the words for an error. As in the REST API, the header Gust-Status has the status that fits.
func statusOf(w http.ResponseWriter, err error, storm bool) (status int, message string) {
	e, ok := errors.AsType[refusalError](err)
	if !ok {
		e = refusalError{err, http.StatusInternalServerError, http.StatusInternalServerError}
	}
	if errors.Is(err, fs.ErrNotExist) {
		e = refusalError{errors.New("The file was not found on this node."), http.StatusNotFound, http.StatusNotFound} //nolint:revive,staticcheck // Storm's answer
	}
	w.Header().Set(httpd.StatusHeader, strconv.Itoa(e.status))
	if storm {
		return e.storm, e.Error()
	}
	return e.status, e.Error()
}

// answer serves a value in JSON. storm marks a route of Storm's.
func (s *Server) answer(value func(*http.Request) (any, error), storm bool) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var callback httpd.Callback
		if storm {
			callback = httpd.CallbackOf(r, s.cfg.conf)
		}
		if v, err := value(r); err != nil {
			s.failJSON(w, err, storm, callback)
		} else {
			s.sendJSON(w, http.StatusOK, v, callback)
		}
	}
}

func (s *Server) failJSON(w http.ResponseWriter, err error, storm bool, callback httpd.Callback) {
	status, message := statusOf(w, err, storm)
	fault := httpd.Fault(status, message)
	if words := map[int]string{http.StatusNotFound: "Not Found", http.StatusForbidden: "No Authorization"}[status]; storm && words != "" {
		fault["error"] = words
	}
	s.sendJSON(w, status, fault, callback)
}

func (s *Server) sendJSON(w http.ResponseWriter, status int, value any, callback httpd.Callback) {
	body, _ := json.Marshal(value) //nolint:errchkjson // strings and whole numbers
	kind, body := callback.Pad(body)
	w.Header().Set("Content-Type", kind)
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(status)
	out := s.flow(w) // a search may have taken longer than an answer has
	for part := range slices.Chunk(body, chunk) {
		if _, err := out.Write(part); err != nil {
			return // the peer is gone
		}
	}
}

// number reads a parameter. Storm's have 32 bits, which keeps it from logs above 2 GiB.
func number(query url.Values, name string, otherwise int64) (int64, error) {
	if !query.Has(name) {
		return otherwise, nil
	}
	n, err := strconv.ParseInt(query.Get(name), 10, 62) // so that sums do not overflow
	if err != nil {
		return 0, refuse(http.StatusBadRequest, "%s takes a whole number, not %q", name, query.Get(name))
	}
	return n, nil
}

// portOf gives the name of a port's directory, or "" for "".
func portOf(text string) (string, error) {
	if text == "" {
		return "", nil
	}
	port, err := strconv.Atoi(text)
	if err != nil {
		return "", stormFails("port takes a whole number, not %q", text)
	}
	return strconv.Itoa(port), nil
}

func ofDaemon(query url.Values) bool { return query.Get("is-daemon") == "yes" }

func yesNo(yes bool) string {
	if yes {
		return "yes"
	}
	return "no"
}

// link is path and query of the route log or download for a file, with more parameters in pairs.
func (p place) link(route string, pairs ...string) string {
	if p.daemon {
		route = "daemon" + route
	}
	query := url.Values{"file": {p.file}}
	for pair := range slices.Chunk(pairs, 2) {
		query.Set(pair[0], pair[1])
	}
	return "/api/v1/" + route + "?" + query.Encode()
}
