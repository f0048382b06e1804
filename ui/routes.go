// SPDX-License-Identifier: Apache-2.0

// This file has the table of routes.

package ui

import (
	"context"
	"maps"
	"net/http"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/httpd"
	"github.com/gust-stream/gust/thrift/storm"
)

// answer gives the value of a reply in JSON. An error that is no refusal means that Nimbus or the cluster state did not answer.
type answer func(ctx context.Context, r *http.Request) (any, error)

// route is what happens with a request. It has an answer or a handler.
type route struct {
	answer answer
	// handler writes a reply itself, such as a file or a stream (see httpd.Flowing). It is called after the checks below, and has no time limit.
	handler http.HandlerFunc
	// right is what the caller needs. With SeeTopology and ChangeTopology the pattern has {id}, which is a plain id by then (but see since).
	// ChangeTopology makes the route an action: it is logged, and a browser has to show the CSRF token.
	right httpd.Right
	// reads marks a route that needs ChangeTopology only because of what it reveals. It is no action.
	reads bool
	// changes makes a route with another right an action.
	changes bool
	// anyUser asks for no right, only for the login.
	anyUser bool
	// storm marks a route of Storm's: it answers 500 for every fault but those of access, and may be asked by JSONP.
	storm bool
	// since is a key that came into gust's conf together with what the route reads in the cluster state. A Nimbus without it does not
	// write that. Such a route may use s.cluster, and finds its {id} by s.topology.
	since string
}

func (r route) isAction() bool { return r.changes || r.right == httpd.ChangeTopology && !r.reads }

// routes are all that there are, by the patterns of http.ServeMux.
func (s *Server) routes() map[string]route {
	const see, seeOne = httpd.SeeCluster, httpd.SeeTopology
	routes := map[string]route{
		"GET /api/v1/session":                  {answer: s.session, anyUser: true},
		"GET /api/v1/events":                   {answer: s.events, right: see, since: config.GustStragglerPolicy},
		"GET /api/v1/sites":                    {answer: s.sites, right: see, since: config.GustFederationPort},
		"GET /api/v1/state":                    {answer: s.states, right: httpd.Administer, since: config.GustStateEnabled},
		"GET /api/v1/streams":                  {answer: s.streams, right: see, since: config.GustGatewayStreamsPort},
		"GET /api/v1/streams/{site}/{name}":    {answer: s.stream, right: see, since: config.GustGatewayStreamsPort},
		"GET /api/v1/topology/{id}/events":     {answer: s.events, right: seeOne, since: config.GustStragglerPolicy},
		"GET /api/v1/topology/{id}/state":      {answer: s.topologyStates, right: seeOne, since: config.GustStateEnabled},
		"GET /api/v1/topology/{id}/stragglers": {answer: s.stragglers, right: seeOne, since: config.GustStragglerPolicy},
	}
	maps.Copy(routes, s.monitorRoutes())
	maps.Copy(routes, s.logRoutes())
	maps.Copy(routes, s.entryRoutes())
	maps.Copy(routes, s.operateRoutes())
	for right, answers := range s.stormRoutes() {
		for pattern, answer := range answers {
			routes[pattern] = route{answer: answer, right: right, storm: true}
		}
	}
	return routes
}

// StormRoutes are the patterns of Storm's routes, so that a test can tell whether it has asked them all.
func StormRoutes() (patterns []string) {
	for _, answers := range new(Server).stormRoutes() {
		patterns = slices.AppendSeq(patterns, maps.Keys(answers))
	}
	return patterns
}

// stormRoutes are those of Storm's UI, by the right that they need.
func (s *Server) stormRoutes() map[httpd.Right]map[string]answer {
	const get, post = "GET /api/v1/topology/{id}", "POST /api/v1/topology/{id}"
	routes := map[httpd.Right]map[string]answer{
		httpd.SeeCluster: {
			"GET /api/v1/cluster/configuration":   s.clusterConfiguration,
			"GET /api/v1/cluster/summary":         s.clusterSummary,
			"GET /api/v1/history/summary":         s.historySummary,
			"GET /api/v1/nimbus/summary":          s.nimbusSummary,
			"GET /api/v1/owner-resources":         s.owners,
			"GET /api/v1/owner-resources/{owner}": s.owner,
			"GET /api/v1/supervisor":              s.supervisorPage,
			"GET /api/v1/supervisor/summary":      s.supervisorSummary,
			"GET /api/v1/topology/summary":        s.topologySummary,
		},
		httpd.SeeTopology: {
			"GET /api/v1/topology-workers/{id}": s.topologyWorkers,
			get:                                 s.topologyPage,
			get + "/component/{component}":      s.componentPage,
			get + "/lag":                        s.lag,
			get + "/logconfig":                  s.logConfig,
			get + "/metrics":                    s.topologyPage,
			get + "/visualization":              s.visualization,
			get + "/visualization-init":         s.visualizationInit,
		},
		httpd.ChangeTopology: {
			post + "/activate": s.activate,
			post + "/component/{component}/debug/{action}/{percent}": s.debug,
			post + "/deactivate":               s.deactivate,
			post + "/debug/{action}/{percent}": s.debug,
			post + "/kill/{wait}":              s.kill,
			post + "/logconfig":                s.setLogConfig,
			post + "/rebalance/{wait}":         s.rebalance,
		},
	}
	for path, answer := range map[string]answer{
		"dumpheap/{worker}":        s.profile(storm.ProfileAction_JMAP_DUMP),
		"dumpjstack/{worker}":      s.profile(storm.ProfileAction_JSTACK_DUMP),
		"dumpprofile/{worker}":     s.profile(storm.ProfileAction_JPROFILE_DUMP),
		"restartworker/{worker}":   s.profile(storm.ProfileAction_JVM_RESTART),
		"start/{worker}/{minutes}": s.startProfile,
		"stop/{worker}":            s.profile(storm.ProfileAction_JPROFILE_STOP),
	} { // Storm's later releases take POST where the earlier ones take GET.
		routes[httpd.ChangeTopology][get+"/profiling/"+path] = answer
		routes[httpd.ChangeTopology][post+"/profiling/"+path] = answer
	}
	return routes
}
