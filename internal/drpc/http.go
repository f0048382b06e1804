// SPDX-License-Identifier: Apache-2.0

// This file implements Storm's HTTP routes: GET /drpc/FUNCTION[/ARGS] and POST /drpc/FUNCTION.

package drpc

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/httpd"
)

func (s *Server) serveHTTP(w http.ResponseWriter, r *http.Request) {
	if !s.handlers.TryAcquire(1) {
		s.send(w, s.broker.refuse(shuttingDown()))
		return
	}
	defer s.handlers.Release(1)
	parts, ok := splitPath(r.URL.EscapedPath())
	allowed := []string{http.MethodGet, http.MethodHead}
	if len(parts) == 1 {
		allowed = append(allowed, http.MethodPost)
	}
	switch {
	case !ok:
		httpd.Fail(w, http.StatusNotFound, "the routes are GET /drpc/FUNCTION/ARGS, GET /drpc/FUNCTION and POST /drpc/FUNCTION; write a slash in ARGS as %2F")
		return
	case !slices.Contains(allowed, r.Method):
		w.Header().Set("Allow", strings.Join(allowed, ", "))
		httpd.Fail(w, http.StatusMethodNotAllowed, "use GET, or POST /drpc/FUNCTION with the arguments as the body")
		return
	case httpd.MayBeCrossSite(r):
		httpd.Fail(w, http.StatusForbidden, "a page of another site may have sent this request; call the function from a script, such as curl")
		return
	case !s.permitHTTP(w, r, parts[0]):
		return
	}
	var args string
	var a answer
	if len(parts) == 2 {
		args = strings.Clone(parts[1])
	} else if r.Method == http.MethodPost {
		args, a = s.readBody(w, r)
	}
	if a.fault != nil {
		w.Header().Set("Connection", "close") // the rest of the body is not read
		s.send(w, s.broker.refuse(a))
		return
	}
	// The wait may be longer than the write deadline that the request came with.
	_ = http.NewResponseController(w).SetWriteDeadline(time.Time{}) // if that fails, so does the write
	done := httpd.Waiting(r.Context())
	a = s.broker.execute(r.Context(), strings.Clone(parts[0]), args, func() bool { return false })
	done()
	defer s.broker.results.give(a.charged)
	s.send(w, a)
}

// splitPath returns the function and, if the path has them, the arguments.
func splitPath(escaped string) (parts []string, ok bool) {
	rest, ok := strings.CutPrefix(escaped, "/drpc/")
	parts = strings.SplitN(strings.TrimSuffix(rest, "/"), "/", 3)
	if !ok || len(parts) > 2 || slices.Contains(parts, "") {
		return nil, false
	}
	for i, part := range parts {
		var err error
		if parts[i], err = url.PathUnescape(part); err != nil {
			return nil, false
		}
	}
	return parts, true
}

// readBody returns the body as UTF-8, or a refusal. Memory grows with the bytes received, not with the announced length.
func (s *Server) readBody(w http.ResponseWriter, r *http.Request) (string, answer) {
	for _, encoding := range r.Header.Values("Content-Encoding") {
		if encoding != "" && !strings.EqualFold(encoding, "identity") {
			return "", refusal(http.StatusUnsupportedMediaType, "the Content-Encoding %.40q is not supported; send the body uncompressed", encoding)
		}
	}
	kind := r.Header.Get("Content-Type")
	_, params, err := mime.ParseMediaType(kind)
	if err != nil && strings.Contains(strings.ToLower(kind), "charset") { // any other invalid type means UTF-8
		return "", refusal(http.StatusUnsupportedMediaType, "read the charset of the Content-Type %.80q: %v", kind, err)
	}
	charset := strings.ToLower(params["charset"])
	if !slices.Contains([]string{"", "utf-8", "utf8", "us-ascii", "iso-8859-1"}, charset) {
		return "", refusal(http.StatusUnsupportedMediaType, "the charset %.40q is not supported; send UTF-8", charset)
	}
	limit := int64(s.broker.maxArgs())
	if r.ContentLength > limit {
		return "", s.broker.tooLarge()
	}
	data, err := s.receive(w, r, limit+1)
	switch {
	case errors.Is(err, errNoRoom):
		return "", overloaded("the server is receiving too many large requests (%s)", config.GustDrpcBufferMb)
	case err != nil:
		return "", refusal(http.StatusBadRequest, "read the request body: %v", err)
	case int64(len(data)) > limit:
		return "", s.broker.tooLarge()
	case charset != "iso-8859-1":
		return string(data), answer{}
	}
	var text strings.Builder
	for _, b := range data {
		text.WriteRune(rune(b))
	}
	return text.String(), answer{}
}

var errNoRoom = errors.New("no room for the body")

// receive reads at most limit bytes of a body. It returns errNoRoom if it gets no memory in time, or stalls while others need that.
func (s *Server) receive(w http.ResponseWriter, r *http.Request, limit int64) ([]byte, error) {
	ctx, cancel := context.WithTimeout(r.Context(), httpd.DefaultTimeout)
	defer cancel()
	claim := s.bodies.Claim(func() {
		_ = http.NewResponseController(w).SetReadDeadline(time.Now()) // if that fails, so does the read
	})
	take := func(n int64) error { return claim.Take(ctx, n) }
	data, err := io.ReadAll(&chargedReader{reader: io.LimitReader(r.Body, limit), take: take})
	if claim.Release() {
		return nil, errNoRoom
	}
	return data, err
}

// chargedReader takes what it reads beyond freeBytes from a budget.
type chargedReader struct {
	reader        io.Reader
	take          func(n int64) error
	read, charged int64
}

func (c *chargedReader) Read(p []byte) (int, error) {
	n, err := c.reader.Read(p)
	c.read += int64(n)
	if due := c.read - freeBytes - c.charged; due > 0 {
		if c.take(due) != nil {
			return n, errNoRoom
		}
		c.charged += due
	}
	return n, err
}

// send writes an answer in Storm's form. A result is always plain text, so that no browser runs what a caller has put into it.
func (s *Server) send(w http.ResponseWriter, a answer) {
	status, kind, body := http.StatusOK, "text/plain;charset=utf-8", a.result
	if a.fault != nil {
		name := "Internal Error"
		if a.fault.Type != nil {
			name = a.fault.Type.String()
		}
		text, _ := json.Marshal(map[string]string{"error": name, "errorMessage": a.fault.Msg}) // strings always encode
		status, kind, body = a.status, "application/json", string(text)
	}
	w.Header().Set("Content-Type", kind)
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(status)
	control := http.NewResponseController(w)
	// A caller that is gone, or does not read in time, needs no answer.
	_ = control.SetWriteDeadline(time.Now().Add(s.writeTimeout))
	_, _ = io.WriteString(w, body)
	_ = control.Flush()
}
