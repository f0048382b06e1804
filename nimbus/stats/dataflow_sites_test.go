// SPDX-License-Identifier: Apache-2.0

// This file checks how the reports of a dataflow's sites are joined.

package stats_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/thrift/monitor"
)

func TestBothEndsOfAnEdgeAreJoined(t *testing.T) {
	t.Parallel()
	end := func(kind, site, fields string, eventTime int) string {
		return fmt.Sprintf(`{"id": "%s.%s", "kind": %[2]q, "tasks": 1, "reporting": 1, "timed": true, "event_time": %[3]d, "lag_ms": 1,
			"crossing": {"outbox": "%[1]s.outbox", "from": %[1]q, "to": "hub", "operator": "count", %[4]s}}`, site, kind, eventTime, fields)
	}
	part := func(site string, stages ...string) string {
		return fmt.Sprintf(`{"replica": {"phase": "running", "site": %q}, "stages": [%s]}`, site, strings.Join(stages, ","))
	}
	lane := part("eu", end("outbox", "eu", `"state": "connected", "bytes": 10, "backlog_bytes": 70, "backlog_records": 7`, 9))
	all := reporting(t, "count", lane, lane, part("us"), part("hub",
		end("inbox", "eu", `"state": "unreachable", "reason": "cut", "bytes": 25`, 5), end("inbox", "us", `"state": "<b>", "bytes": -1`, 8),
		`{"id": "count", "kind": "keyed", "timed": true, "tasks": 1, "reporting": 1, "inputs": [0, 1]}`))
	all.Workers[0].Site, all.Workers[1].Site, all.Workers[2].Site = "eu", "eu", "us"
	d := all.Dataflow(func(w *stats.Worker) bool { return w.Site != "us" })

	var sites []string
	for _, r := range d.Replicas {
		sites = append(sites, r.Site+" "+string(r.Phase))
	}
	if !slices.Equal(sites, []string{"hub running", "eu running", "us unknown"}) || len(d.Crossings) != 2 {
		t.Fatalf("the sites are %q, and the edges %+v", sites, d.Crossings)
	}
	if c := d.Crossings[0]; c.State != monitor.CrossingUnreachable || c.Reason != "cut" || c.Bytes != 25 || *c.BacklogBytes != 140 || !c.Holding || *c.EventTime != 5 {
		t.Errorf("the edge from eu is %+v", c)
	}
	if c := d.Crossings[1]; c.State != monitor.CrossingUnknown || c.Bytes != 0 || c.BacklogBytes != nil || c.Holding {
		t.Errorf("the edge from us is %+v", c)
	}
	if s := d.Stages[2]; s.Site != "hub" || !slices.Equal(s.HeldBySites, []string{"eu"}) {
		t.Errorf("the stage is %+v", s)
	}
	if got := d.Undelivered(); !strings.HasSuffix(got, ": 14 from eu for count in hub, an unknown number from us for count in hub") {
		t.Errorf("undelivered: %s", got)
	}
}
