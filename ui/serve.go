// SPDX-License-Identifier: Apache-2.0

// This file takes a request through its route, and makes HTTP of what that returns.

package ui

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/apache/thrift/lib/go/thrift"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/httpd"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/ui/web"
)

// refusalError is a fault with a status of its own.
type refusalError struct {
	error
	status int
}

func (e refusalError) Unwrap() error { return e.error }

func refuse(status int, format string, args ...any) error {
	return refusalError{fmt.Errorf(format, args...), status}
}

func (s *Server) handler() *http.ServeMux {
	mux := http.NewServeMux()
	routes := s.routes()
	for pattern, route := range routes {
		mux.Handle(pattern, s.serve(route))
	}
	unknown := func(_ context.Context, r *http.Request) (any, error) {
		return nil, refuse(http.StatusNotFound, "HTTP 404 Not Found: no route %s %s", r.Method, r.URL.EscapedPath())
	}
	fallback := s.serve(route{answer: unknown, anyUser: true, storm: true})
	page := s.cfg.HTTP.Login.Guard(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !web.Serve(w, r) {
			httpd.Fail(w, http.StatusNotFound, "no page "+r.URL.EscapedPath())
		}
	}))
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		switch path, slash := strings.CutSuffix(r.URL.EscapedPath(), "/"); {
		case !strings.HasPrefix(path, "/api/v1/"):
			page.ServeHTTP(w, r)
		case slash: // Storm does not mind one at the end
			r = r.Clone(r.Context())
			r.URL.Path, r.URL.RawPath = strings.TrimSuffix(r.URL.Path, "/"), path
			mux.ServeHTTP(w, r)
		default:
			fallback.ServeHTTP(w, r)
		}
	})
	return mux
}

func (s *Server) serve(route route) http.Handler {
	h := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		value, err := s.ask(r.Context(), route, r)
		if err == nil && route.handler != nil {
			route.handler(w, r)
			return
		}
		status := http.StatusOK
		if err != nil {
			var message string
			status, message = faultOf(err, r.PathValue("id"))
			w.Header().Set(httpd.StatusHeader, strconv.Itoa(status))
			if route.storm && status != http.StatusUnauthorized && status != http.StatusForbidden && !errors.Is(err, errNoSample) {
				status = http.StatusInternalServerError
			}
			value = httpd.Fault(status, message)
		}
		var callback httpd.Callback
		if route.storm {
			callback = httpd.CallbackOf(r, s.cfg.conf)
		}
		if err := reply(w, status, value, callback); err != nil {
			s.log.Debug("cannot send the response", zap.String("peer", r.RemoteAddr), zap.Error(err))
		}
	})
	return s.cfg.HTTP.Login.Guard(h)
}

// ask checks a request and calls its answer, if it has one. Turns end before the reply is sent, so a slow reader holds none.
func (s *Server) ask(ctx context.Context, route route, r *http.Request) (any, error) {
	ctx, cancel := context.WithTimeout(ctx, s.cfg.HTTP.Timeout)
	defer cancel()
	if route.isAction() {
		httpd.Changes(ctx)
	}
	if err := s.admit(ctx, route, r); err != nil {
		return nil, err
	}
	if route.since != "" {
		done, err := s.turn(ctx, route.since)
		if err != nil {
			return nil, err
		}
		defer done()
	}
	if route.answer == nil {
		return nil, nil //nolint:nilnil // the handler answers
	}
	value, err := route.answer(ctx, r)
	if route.isAction() {
		s.flights.Forget(s.clusterFlight(ctx)) // who asks next sees the effect
		s.log.Info("action", zap.String("user", httpd.CallerOf(ctx).Name), zap.String("peer", r.RemoteAddr), zap.String("path", r.URL.EscapedPath()), zap.Error(err))
	}
	return value, err
}

// turn waits until the cluster state may be read, for something that a Nimbus writes whose conf has the key since.
func (s *Server) turn(ctx context.Context, since string) (done func(), err error) {
	if err := s.nimbusHas(ctx, since); err != nil {
		return nil, err
	}
	select {
	case <-s.connected:
	case <-ctx.Done():
		return nil, fmt.Errorf("the cluster state at %v has not been reached yet", s.cfg.conf.Strings(config.StormZookeeperServers))
	}
	select {
	case s.reading <- struct{}{}:
		return func() { <-s.reading }, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("wait for other reads of the cluster state: %w", ctx.Err())
	}
}

// faultOf gives the status and the words for an error. id is that of the topology in the path, if there is one.
func faultOf(err error, id string) (status int, message string) {
	if e, ok := errors.AsType[refusalError](err); ok {
		return e.status, e.Error()
	}
	if e, ok := errors.AsType[*storm.NotAliveException](err); ok {
		if id != "" { // Storm's words, which scripts look for
			return http.StatusNotFound, "Unable to fetch topo conf for topo id " + id + ": NotAliveException: " + e.Msg
		}
		return http.StatusNotFound, "NotAliveException: " + e.Msg
	}
	if e, ok := errors.AsType[*storm.InvalidTopologyException](err); ok {
		return http.StatusBadRequest, "InvalidTopologyException: " + e.Msg
	}
	if e, ok := errors.AsType[*storm.AuthorizationException](err); ok {
		return http.StatusForbidden, "AuthorizationException: " + e.Msg
	}
	if extension.CodeOf(err) == extension.Denied {
		return http.StatusForbidden, err.Error()
	}
	if e, ok := errors.AsType[thrift.TApplicationException](err); ok {
		if e.TypeId() == thrift.UNKNOWN_METHOD {
			return http.StatusNotImplemented, "this Nimbus is Apache Storm's or an older gust's: " + err.Error()
		}
		return http.StatusInternalServerError, "Nimbus refused: " + err.Error()
	}
	return http.StatusServiceUnavailable, err.Error()
}

// fail answers with a fault on a route that has a handler.
func fail(w http.ResponseWriter, r *http.Request, err error) {
	status, message := faultOf(err, r.PathValue("id"))
	w.Header().Set(httpd.StatusHeader, strconv.Itoa(status))
	httpd.Fail(w, status, message)
}

func reply(w http.ResponseWriter, status int, value any, callback httpd.Callback) error {
	body, err := json.Marshal(value)
	if err != nil {
		httpd.Fail(w, http.StatusInternalServerError, err.Error())
		return err
	}
	kind, body := callback.Pad(body)
	body = append(body, '\n')
	w.Header().Set("Content-Type", kind)
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.Header().Set("Cache-Control", "no-cache, no-store")
	w.WriteHeader(status)
	_, err = w.Write(body)
	return err
}
