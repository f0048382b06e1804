// SPDX-License-Identifier: Apache-2.0

// This file answers with the keys and values of a running topology's keyed state.

package ui

import (
	"cmp"
	"context"
	"net/http"
	"strconv"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/httpd"
	"github.com/gust-stream/gust/internal/state/entrytext"
	"github.com/gust-stream/gust/internal/state/inspect"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/thrift/extension"
)

// defaultEntries is the length of a page unless the request has a limit.
const defaultEntries = 100

func (s *Server) entryRoutes() map[string]route {
	return map[string]route{
		"GET /api/v1/topology/{id}/state/get":  {answer: s.getEntries, right: httpd.ChangeTopology, reads: true},
		"GET /api/v1/topology/{id}/state/scan": {answer: s.scanEntries, right: httpd.ChangeTopology, reads: true},
	}
}

// entryReader returns a reader for the states that a request selects. Their name and owner are those of the topology whose id was
// authorized, and never come from the request.
func (s *Server) entryReader(ctx context.Context, r *http.Request) (inspect.Reader, error) {
	query := r.URL.Query()
	keys, badKeys := entrytext.ParseFormat(query.Get("key_format"))
	values, badValues := entrytext.ParseFormat(query.Get("value_format"))
	reader := inspect.Reader{Nimbus: relay.Over(s.pool), Keys: keys, Values: values, Field: query.Get("field")}
	if err := cmp.Or(badKeys, badValues); err != nil {
		return reader, refusalError{err, http.StatusBadRequest}
	}
	if reader.Component = query.Get("component"); query.Get("task") != "" {
		task, err := strconv.ParseUint(query.Get("task"), 10, 31)
		if err != nil {
			return reader, refuse(http.StatusBadRequest, "task takes a task's index within its component, not %.40q", query.Get("task"))
		}
		reader.Task = new(int32(task))
	}
	text, err := s.nimbus().GetTopologyConf(ctx, r.PathValue("id"))
	if err != nil {
		return reader, err
	}
	conf, err := s.confs.read(text)
	if err != nil {
		return reader, err
	}
	reader.Scope = relay.Scope{Topology: conf.values.String(config.TopologyName, ""), Owner: conf.values.String(config.TopologySubmitterUser, "")}
	if reader.Scope.Owner == "" && s.cfg.Authorizer != nil { // To Nimbus, an empty owner would mean any.
		return reader, refuse(http.StatusForbidden, "the topology has no owner, so its keyed state can be read only with gust state")
	}
	return reader, nil
}

func (s *Server) getEntries(ctx context.Context, r *http.Request) (any, error) {
	if !r.URL.Query().Has("key") {
		return nil, refuse(http.StatusBadRequest, "the parameter key is missing")
	}
	reader, err := s.entryReader(ctx, r)
	if err != nil {
		return nil, err
	}
	page, err := reader.Get(ctx, r.URL.Query().Get("key"))
	return page, withStatus(err)
}

func (s *Server) scanEntries(ctx context.Context, r *http.Request) (any, error) {
	text := cmp.Or(r.URL.Query().Get("limit"), strconv.Itoa(defaultEntries))
	limit, err := strconv.Atoi(text)
	if err != nil {
		return nil, refuse(http.StatusBadRequest, "limit takes a number, not %.40q", text)
	}
	reader, err := s.entryReader(ctx, r)
	if err != nil {
		return nil, err
	}
	page, err := reader.Scan(ctx, r.URL.Query().Get("after"), limit)
	return page, withStatus(err)
}

// withStatus gives a refusal by Nimbus the status that corresponds to its code.
func withStatus(err error) error {
	statuses := map[extension.Code]int{
		extension.Invalid: http.StatusBadRequest, extension.NotFound: http.StatusNotFound, extension.Unavailable: http.StatusServiceUnavailable,
	}
	if status := statuses[extension.CodeOf(err)]; status != 0 {
		return refusalError{err, status}
	}
	return err
}
