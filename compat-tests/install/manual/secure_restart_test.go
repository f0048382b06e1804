// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file stops the supervisors of a secure cluster while their workers run.

package manual

import (
	"strings"
	"testing"
)

// What a Java worker logs when a call fails.
const (
	missedSupervisor = "heartbeat to local supervisor"
	missedNimbus     = "heartbeat to master"
)

// restart replaces a supervisor that has a Java and a Go worker with keyed state. The new one runs for the rest of the outer test.
func (c *secureCluster) restart(t, outer *testing.T) {
	const workers = "for f in logs/workers-artifacts/*/*/worker.pid; do ps -o pid= $(cat $f); done" // fails if one has ended
	h := c.hosts[1]
	// Both workers have logged in, although the port refuses a login without TLS even from its own machine.
	for _, owner := range []string{"ann", "bob"} {
		h.await(t, "cat logs/audit/supervisor.log", `"user":"`+owner+`".*"allowed":true`)
	}
	expect(t, h.run(t, `exec 3<>/dev/tcp/localhost/6628; printf '\1\0\0\0\12DIGEST-MD5' >&3; cat <&3`), "requires TLS")
	before := h.run(t, workers)
	c.daemons[h.name+" supervisor"].Stop()
	c.daemons[h.name+" supervisor"] = h.start(outer, "supervisor")
	h.await(t, "ss -Hltn", ":6628 ")
	c.awaitAcks(t)
	if after := h.run(t, workers); after != before {
		t.Errorf("the workers were %q, and are %q", before, after)
	}
}

// outage stops the supervisor of the DRPC topology, which has no keyed state, for longer than nimbus.task.timeout.secs. Storm's worker
// tries its supervisor for ten seconds (storm.nimbus.retry.*) before each heartbeat that it sends to Nimbus.
func (c *secureCluster) outage(t, outer *testing.T) {
	const files = "logs/workers-artifacts/echo-*/*/worker"
	h := c.hosts[1]
	if _, err := h.try(t, "ls "+files+".pid"); err != nil {
		h = c.hosts[2]
	}
	before := h.run(t, "cat "+files+".pid")
	c.daemons[h.name+" supervisor"].Stop()
	h.await(t, "cat "+files+".log", `(?s)(`+missedSupervisor+`.*){4}|Shutting down worker`)
	h.start(outer, "supervisor")
	c.ada.await(t, "gust top --json", `"supervisors": 2`)
	c.ann.await(t, "timeout 20 storm drpc-client echo again", `=> "again"`)
	log := h.run(t, "cat "+files+".log")
	if h.run(t, "cat "+files+".pid") != before || strings.Contains(log, missedNimbus) || strings.Contains(log, "Shutting down worker") {
		t.Errorf("the worker has ended, or could not report to Nimbus:\n%s", log[max(0, len(log)-6000):])
	}
	if events := c.ada.run(t, "gust events"); strings.Contains(events, "supervisor lost") {
		t.Errorf("Nimbus has given the supervisor up:\n%s", events)
	}
}
