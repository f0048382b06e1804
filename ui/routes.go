// SPDX-License-Identifier: Apache-2.0

// This file has the table of routes, and turns what they return into HTTP.

package ui

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"

	"go.uber.org/zap"
)

// route gives the value of an answer. An error that is no refusal means that the cluster state did not answer.
type route func(ctx context.Context, r *http.Request) (any, error)

// routes are all that there are, by the patterns of http.ServeMux.
func (s *Server) routes() map[string]route {
	return map[string]route{
		"GET /api/v1/events":                   s.events,
		"GET /api/v1/sites":                    s.sites,
		"GET /api/v1/state":                    s.states,
		"GET /api/v1/streams":                  s.streams,
		"GET /api/v1/streams/{site}/{name}":    s.stream,
		"GET /api/v1/topology/{id}/events":     s.events,
		"GET /api/v1/topology/{id}/state":      s.topologyStates,
		"GET /api/v1/topology/{id}/stragglers": s.stragglers,
	}
}

// refusalError is a fault of the request.
type refusalError struct {
	error
	status int
}

func refuse(status int, format string, args ...any) error {
	return refusalError{fmt.Errorf(format, args...), status}
}

func (s *Server) handler() *http.ServeMux {
	mux := http.NewServeMux()
	for pattern, route := range s.routes() {
		mux.Handle(pattern, s.serve(route))
	}
	mux.Handle("/", s.serve(func(_ context.Context, r *http.Request) (any, error) {
		return nil, refuse(http.StatusNotFound, "no route %s %s", r.Method, r.URL.EscapedPath())
	}))
	return mux
}

// serve answers in JSON, an error with the two keys that Storm's UI has for it.
func (s *Server) serve(route route) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json;charset=utf-8")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		w.Header().Set("Cache-Control", "no-store")
		value, err := s.ask(r.Context(), route, r)
		if err != nil {
			status := http.StatusServiceUnavailable
			if refusal, ok := errors.AsType[refusalError](err); ok {
				status = refusal.status
			}
			w.WriteHeader(status)
			value = map[string]string{"error": fmt.Sprint(status, " ", http.StatusText(status)), "errorMessage": err.Error()}
		}
		if err := json.NewEncoder(w).Encode(value); err != nil {
			s.log.Debug("answer not sent", zap.String("peer", r.RemoteAddr), zap.Error(err))
		}
	}
}

// ask calls a route when it is its turn. The turn ends before the answer is sent, so a slow reader holds none.
func (s *Server) ask(ctx context.Context, route route, r *http.Request) (any, error) {
	if !s.goesBy(r.Host) {
		return nil, refuse(http.StatusForbidden, "a server on loopback goes by localhost or its address, not by %q", r.Host)
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.Timeout)
	defer cancel()
	select {
	case s.reading <- struct{}{}:
		defer func() { <-s.reading }()
		return route(ctx, r)
	case <-ctx.Done():
		return nil, fmt.Errorf("wait for a turn at the cluster state: %w", ctx.Err())
	}
}

// goesBy says whether a Host header can mean this server. Else any web page could read a server on loopback, by having its own name lead there.
func (s *Server) goesBy(host string) bool {
	if addr, ok := s.listener.Addr().(*net.TCPAddr); !ok || !addr.IP.IsLoopback() {
		return true
	}
	name := (&url.URL{Host: host}).Hostname()
	return name == "" || strings.EqualFold(name, "localhost") || net.ParseIP(name) != nil
}
