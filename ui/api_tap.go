// SPDX-License-Identifier: Apache-2.0

// This file has the routes that sample tuples.

package ui

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/tap"
	"github.com/gust-stream/gust/topology"
)

// maxTapWait leaves a tap the time to answer before the request times out.
const maxTapWait = 5 * time.Second

// shownTuple has each value as text too, because JavaScript would round long integers.
type shownTuple struct {
	tap.Tuple
	Texts []string `json:"texts"`
}

func (s *Server) tap(ctx context.Context, r *http.Request) (_ any, err error) {
	var request tap.Request
	if err := readBody(r, &request.Query); err != nil {
		return nil, err
	}
	if request.Component = r.PathValue("component"); request.WaitMillis > maxTapWait.Milliseconds() {
		return nil, refuse(http.StatusBadRequest, "wait_ms can be at most %d; gust tap can wait longer", maxTapWait.Milliseconds())
	}
	if request.Topology, err = s.nameOf(ctx, r); err != nil {
		return nil, err
	}
	sample, err := tap.Call().Ask(ctx, s.nimbus(), request)
	shown := make([]shownTuple, len(sample.Tuples))
	for i, t := range sample.Tuples {
		shown[i].Tuple, shown[i].Texts = t, make([]string, len(t.Values))
		for j, value := range t.Values {
			shown[i].Texts[j] = tap.Text(value)
		}
	}
	return orRefusal(object{"tuples": shown, "warnings": append([]string{}, sample.Warnings...)}, err)
}

// errNoSample is the one fault for which a route of Storm's has a status of its own. Storm itself reports success.
var errNoSample = errors.New("nothing can be sampled")

// checkDebug refuses to turn debugging on if no tuple would be logged.
func (s *Server) checkDebug(ctx context.Context, r *http.Request) error {
	text, err := s.nimbus().GetTopologyConf(ctx, r.PathValue("id"))
	if err != nil {
		return err
	}
	conf, err := s.confs.read(text)
	switch {
	case err != nil:
		return err
	case conf.values.String(config.GustTopologyWorkerEngine, "") == topology.DataflowEngine:
		return refuse(http.StatusConflict, "%w, because a dataflow has no event loggers; use gust tap", errNoSample)
	case conf.values.Int(config.TopologyEventloggerExecutors, 1) == 0: // null means one for each worker
		return refuse(http.StatusConflict, "%w, because %s is 0; update the topology with 1 or more, or use gust tap", errNoSample, config.TopologyEventloggerExecutors)
	}
	component := r.PathValue("component")
	if component == "" {
		return nil
	}
	code, err := s.nimbus().GetUserTopology(ctx, r.PathValue("id"))
	if err != nil || code.Spouts[component] != nil || code.Bolts[component] != nil {
		return err
	}
	return refuse(http.StatusNotFound, "%w, because the topology has no spout or bolt %q", errNoSample, component)
}
