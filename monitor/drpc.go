// SPDX-License-Identifier: Apache-2.0

// This file turns the DRPC server's metrics snapshot into series.

package monitor

import (
	"context"

	"github.com/gust-stream/gust/internal/drpc"
	"github.com/gust-stream/gust/internal/telemetry/reporters"
)

func drpcFamilies() []family {
	return []family{
		{"gust_drpc_requests_total", "outcome", "DRPC requests that have ended: succeeded, failed, timed_out, refused, or abandoned by their caller."},
		{"gust_drpc_request_seconds_total", "", "Total time from arrival to result of successful requests. " +
			"Divide by their number for the mean latency."},
		{"gust_drpc_fetches_total", "", "Polls by spouts, including empty ones."},
		{"gust_drpc_buffered_bytes", "", "Memory counted for requests in progress, HTTP bodies being received and unread results."},
		{"gust_drpc_functions", "", "Functions that have requests or spouts. Only these have series of their own."},
		{"gust_drpc_queued_requests", "function", "Requests that no spout has fetched yet."},
		{"gust_drpc_running_requests", "function", "Requests that a spout has fetched and that have no answer yet."},
		{"gust_drpc_spouts", "function", "Connections that poll for the function. With 0, no topology serves it."},
		{"gust_drpc_results_total", "function", "Requests of the function that succeeded."},
	}
}

// DRPC adds a DRPC server. It depends on no other daemon and on no disk, so it is ready as soon as it has started.
func (s *Server) DRPC(server *drpc.Server) {
	report := func() []reporters.Metric { return reportDRPC(server.MetricsSnapshot()) }
	s.add(daemon{name: "drpc", report: report, collect: func(_ context.Context, out *scrape) {
		snapshot := server.MetricsSnapshot()
		for outcome, n := range snapshot.Outcomes {
			out.add("gust_drpc_requests_total", float64(n), string(outcome))
		}
		out.add("gust_drpc_request_seconds_total", snapshot.Spent.Seconds())
		out.add("gust_drpc_fetches_total", float64(snapshot.Fetches))
		out.add("gust_drpc_buffered_bytes", float64(snapshot.Bytes))
		out.add("gust_drpc_functions", float64(len(snapshot.Functions)))
		for name, f := range snapshot.Functions {
			out.add("gust_drpc_queued_requests", float64(f.Queued), name)
			out.add("gust_drpc_running_requests", float64(f.Running), name)
			out.add("gust_drpc_spouts", float64(f.Spouts), name)
			out.add("gust_drpc_results_total", float64(f.Succeeded), name)
		}
	}})
}
