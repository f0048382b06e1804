// SPDX-License-Identifier: Apache-2.0

// This file records HTTP requests and failed TLS handshakes in the audit log.

package httpd

import (
	"cmp"
	"context"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"

	"github.com/gust-stream/gust/internal/security/audit"
)

// exchange records its request as soon as the status is known, which for a download or a stream is long before its end.
type exchange struct {
	http.ResponseWriter
	log   *audit.Log
	entry audit.Entry
	done  bool
}

type exchangeKey struct{}

func exchangeOf(ctx context.Context) *exchange {
	e, _ := ctx.Value(exchangeKey{}).(*exchange)
	return e
}

// Changes marks a request as one that changes something, so that the audit log has a line for it and not only a count.
func Changes(ctx context.Context) {
	if e := exchangeOf(ctx); e != nil {
		e.entry.Routine = false
	}
}

// Audited says that the handler records this request itself.
func Audited(ctx context.Context) {
	if e := exchangeOf(ctx); e != nil {
		e.done = true
	}
}

// identified names the caller in the entry of a request.
func identified(ctx context.Context, c Caller) {
	if e := exchangeOf(ctx); e != nil {
		e.entry.User, e.entry.Principal = c.Name, c.Principal
	}
}

// impersonating says that the caller who has been identified acts as another, who is identified next.
func impersonating(ctx context.Context) {
	if e := exchangeOf(ctx); e != nil {
		e.entry.RealUser = e.entry.User
	}
}

// refused gives the entry of a request a reason that says more than its status.
func refused(ctx context.Context, reason string) {
	if e := exchangeOf(ctx); e != nil {
		e.entry.Reason = reason
	}
}

// audited records each request with its method and path. Of the query it keeps only the name of a log file.
func (c *Config) audited(next http.Handler) http.Handler {
	if c.Audit == nil {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		subject := r.URL.EscapedPath()
		if strings.HasPrefix(subject, "/drpc/") { // The arguments of a call follow the function.
			function, _, _ := strings.Cut(subject[len("/drpc/"):], "/")
			subject = "/drpc/" + function
		} else if file := r.URL.Query().Get("file"); file != "" {
			subject += "?file=" + file
		}
		host, _, _ := net.SplitHostPort(r.RemoteAddr) // it is a TCP address
		e := &exchange{ResponseWriter: w, log: c.Audit, entry: audit.Entry{Host: host, Operation: r.Method, Subject: subject, Routine: true}}
		defer e.record(http.StatusOK)
		next.ServeHTTP(e, r.WithContext(context.WithValue(r.Context(), exchangeKey{}, e)))
	})
}

func (e *exchange) record(status int) {
	if e.done {
		return
	}
	e.done = true
	e.entry.Allowed = status != http.StatusUnauthorized && status != http.StatusForbidden
	if status >= http.StatusBadRequest && e.entry.Reason == "" {
		e.entry.Reason = strconv.Itoa(status) + " " + http.StatusText(status)
	}
	e.log.Record(e.entry)
}

func (e *exchange) WriteHeader(status int) {
	e.record(status)
	e.ResponseWriter.WriteHeader(status)
}

func (e *exchange) Write(p []byte) (int, error) {
	e.record(http.StatusOK)
	return e.ResponseWriter.Write(p)
}

// Unwrap lets http.ResponseController reach the connection.
func (e *exchange) Unwrap() http.ResponseWriter { return e.ResponseWriter }

// handshakeLog passes the messages of an http.Server on, and records those about handshakes, which it reports in no other way.
type handshakeLog struct {
	next  io.Writer
	audit *audit.Log
}

func (l handshakeLog) Write(message []byte) (int, error) {
	if rest, ok := strings.CutPrefix(strings.TrimSpace(string(message)), "http: TLS handshake error from "); ok {
		address, reason, _ := strings.Cut(rest, ": ")
		host, _, _ := net.SplitHostPort(address)
		l.audit.Record(audit.Entry{Host: cmp.Or(host, address), Operation: "handshake", Reason: strings.ReplaceAll(reason, address, host)})
	}
	return l.next.Write(message)
}
