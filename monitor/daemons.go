// SPDX-License-Identifier: Apache-2.0

// This file makes checks and series of what each daemon but Nimbus tells.

package monitor

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/federation/gateway"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/httpd"
	"github.com/gust-stream/gust/internal/telemetry/reporters"
	"github.com/gust-stream/gust/stateapi/shard"
	"github.com/gust-stream/gust/supervisor"
	"github.com/gust-stream/gust/supervisor/slot"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/zookeeper/server"
)

const noNimbus = "no Nimbus: no host in nimbus.seeds answers with a reachable leader"

// Zookeeper adds the cluster state's server, whose files are in dir.
func (s *Server) Zookeeper(zk *server.Server, dir string) {
	s.add(daemon{
		name: "zookeeper", directories: map[string]string{"zookeeper": dir},
		checks: func(context.Context) []check {
			f := zk.MetricsSnapshot()
			return []check{
				holds("store", f.Serving, "the store is still loading, or the disk is failing"),
				holds("writable", !f.Full, "disk full: the last change was refused"),
			}
		},
		collect: func(_ context.Context, out *scrape) {
			f := zk.MetricsSnapshot()
			out.add("gust_zookeeper_znodes", float64(f.Nodes))
			out.add("gust_zookeeper_sessions", float64(f.Sessions))
			out.add("gust_zookeeper_connections", float64(f.Connections))
			out.add("gust_zookeeper_transactions_total", float64(f.Zxid))
		},
	})
}

// ZookeeperMember adds a member of an ensemble, whose files are in dir. ready says why it is not ready.
func (s *Server) ZookeeperMember(ready func(context.Context) error, dir string) {
	s.add(daemon{
		name: "zookeeper", directories: map[string]string{"zookeeper": dir},
		checks: func(ctx context.Context) []check {
			if err := ready(ctx); err != nil {
				return []check{holds("quorum", false, err.Error())}
			}
			return []check{holds("quorum", true, "")}
		},
		collect: func(context.Context, *scrape) {},
	})
}

// Supervisor adds a supervisor with its state server; local is storm.local.dir.
func (s *Server) Supervisor(super *supervisor.Supervisor, state *cluster.State, local string) {
	directories := map[string]string{"local": local}
	if memory := super.MetricsSnapshot().StateMemory; memory != "" {
		directories[stateMemory] = memory
	}
	s.add(daemon{
		name: "supervisor", directories: directories,
		report: func() []reporters.Metric { return reportSupervisor(super.MetricsSnapshot()) },
		checks: func(ctx context.Context) []check {
			f := super.MetricsSnapshot()
			checks := []check{
				connected(state),
				holds("started", f.Started, "starting, or waiting for another supervisor to release storm.local.dir"),
				holds("nimbus", f.Nimbus, noNimbus),
				holds("keyed_state", f.StateServed || f.StateMemory == "", "keyed states are still loading or cannot be stored; see the supervisor's log"),
			}
			if slices.ContainsFunc(checks, func(c check) bool { return !c.OK }) {
				return checks
			}
			return append(checks, holds("replicas", super.Settled(ctx), "replicas of keyed state are still being built, or moved workers are starting; stop no other supervisor yet"))
		},
		collect: func(_ context.Context, out *scrape) {
			f := super.MetricsSnapshot()
			for state := slot.Empty; state <= slot.WaitingForBlobUpdate; state++ {
				out.add("gust_supervisor_slots", float64(f.Slots[state]), state.String())
			}
			out.add("gust_supervisor_worker_launches_total", float64(f.Launches))
			out.add("gust_supervisor_worker_relaunches_total", float64(f.Relaunches))
			addStates(out, super.States())
			out.addHistogram("gust_state_commit_duration_seconds", super.CommitTimes())
		},
	})
}

func addStates(out *scrape, states []shard.Info) {
	names := componentNames{}
	for i := range states {
		s := &states[i]
		labels := []string{s.Topology, names.of(s.Topology, s.Component)}
		out.add("gust_state_tasks", 1, labels...)
		out.add("gust_state_entries", float64(s.Entries), labels...)
		out.add("gust_state_expired_entries_total", float64(s.Expired), labels...)
		out.add("gust_state_bytes", float64(s.Bytes), labels...)
		out.add("gust_state_commit_sequence", float64(s.Commit), labels...)
		out.add("gust_state_damaged_tasks", one(s.Damage != nil), labels...)
	}
}

// componentNames keeps one topology from taking all series of a metric.
type componentNames map[string]map[string]bool

// of is the label of a component: its name if it is among the first of its topology.
func (c componentNames) of(topology, component string) string {
	if c[topology] == nil {
		c[topology] = map[string]bool{}
	}
	if !c[topology][component] && len(c[topology]) >= maxComponents-1 {
		return otherComponents
	}
	c[topology][component] = true
	return component
}

// Gateway adds a site's gateway; local is storm.local.dir. Another site that is away does not make it less ready: it buffers.
func (s *Server) Gateway(g *gateway.Gateway, local string) {
	s.add(daemon{
		name: "gateway", directories: map[string]string{"local": local},
		checks: func(context.Context) []check {
			return []check{connected(g.Cluster), holds("started", g.Started(), "the gateway has not loaded the multi-site topologies yet")}
		},
		collect: func(_ context.Context, out *scrape) { addGateway(out, g.MetricsSnapshot()) },
	})
}

func addGateway(out *scrape, f gateway.MetricsSnapshot) {
	out.add("gust_gateway_active", one(!f.Standby))
	for _, p := range f.Peers {
		out.add("gust_peer_up", one(p.Up), p.Name)
		out.add("gust_peer_sent_bytes_total", float64(p.Sent), p.Name)
		out.add("gust_peer_received_bytes_total", float64(p.Received), p.Name)
		if p.Up {
			out.add("gust_peer_round_trip_seconds", p.RoundTrip.Seconds(), p.Name)
		}
	}
	for _, flow := range f.Flows {
		labels := []string{flow.Topology, flow.Site}
		out.add("gust_border_sent_tuples_total", float64(flow.Sent), labels...)
		out.add("gust_border_sent_bytes_total", float64(flow.SentBytes), labels...)
		out.add("gust_border_received_tuples_total", float64(flow.Received), labels...)
		out.add("gust_border_repeated_tuples_total", float64(flow.Repeated), labels...)
		out.add("gust_border_abandoned_tuples_total", float64(flow.Abandoned), labels...)
		out.add("gust_border_dropped_tuples_total", float64(flow.Dropped), labels...)
		out.add("gust_border_waiting_bytes", float64(flow.Waiting), labels...)
		out.add("gust_border_blocked", one(flow.Blocked), labels...)
		names := componentNames{}
		for _, stream := range slices.Sorted(maps.Keys(flow.Shed)) {
			out.add("gust_border_shed_tuples_total", float64(flow.Shed[stream]), flow.Topology, flow.Site, names.of("", stream))
		}
	}
	for topology, c := range f.Conditions {
		addCondition(out, topology, c)
	}
}

func addCondition(out *scrape, topology string, c multisite.Condition) {
	secsSince := func(millis int64) float64 {
		if millis == 0 {
			return 0
		}
		return max(time.Since(time.UnixMilli(millis)).Seconds(), 0)
	}
	for _, s := range c.Streams {
		labels := []string{topology, s.Site, s.From + "/" + s.Stream, s.To}
		out.add("gust_border_stream_tuples_total", float64(s.Tuples), labels...)
		out.add("gust_border_stream_bytes_total", float64(s.Bytes), labels...)
		out.add("gust_border_stream_oldest_seconds", secsSince(s.Oldest), labels...)
	}
	for _, s := range c.Sources {
		if s.SilentSince != 0 {
			out.add("gust_border_window_silence_seconds", secsSince(s.SilentSince), topology, s.Site, s.Window)
		}
	}
}

// UI adds the UI, which is ready while it reaches the leading Nimbus, be that gust's or Storm's. The result goes into its httpd.Config.
func (s *Server) UI(nimbus leader.Config) *httpd.Load {
	return s.web(daemon{name: "ui", checks: func(ctx context.Context) []check {
		// Seeds are asked at once, so that one that hangs does not use up the time of the others.
		ctx, found := context.WithCancel(ctx)
		defer found()
		var asking sync.WaitGroup
		var reached atomic.Bool
		for _, seed := range nimbus.Seeds {
			way := nimbus
			way.Seeds = []string{seed}
			asking.Go(func() {
				if n, err := leader.Dial(ctx, way); err == nil {
					reached.Store(true)
					found()
					_ = n.Close() // it has answered
				}
			})
		}
		asking.Wait()
		return []check{holds("nimbus", reached.Load(), noNimbus)}
	}})
}

// Logviewer adds the logviewer of the logs in dir. The result goes into its httpd.Config. It is ready on a full disk too, when logs are wanted most.
func (s *Server) Logviewer(dir string) *httpd.Load {
	return s.web(daemon{name: "logviewer", directories: map[string]string{"logs": dir}, readsOnly: true})
}

func (s *Server) web(d daemon) *httpd.Load {
	load := &httpd.Load{}
	d.report = func() []reporters.Metric { return []reporters.Metric{meter("num-web-requests", load.Requests.Load())} }
	d.collect = func(_ context.Context, out *scrape) {
		out.add("gust_http_requests_total", float64(load.Requests.Load()), d.name)
		out.add("gust_http_connections", float64(load.Connections.Load()), d.name)
	}
	s.add(d)
	return load
}
