// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file overloads a cycle of Java bolts through two sites. Go workers would not show the fault, because they never wait within a cycle.

package federation

import (
	"encoding/json"
	"testing"

	"github.com/gust-stream/gust/compat-tests/internal/ledger"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestACycleThroughTwoSitesOutlastsFullBuffers(t *testing.T) {
	const rows = 5000 // They are 50 times as large as a buffer.
	eu := start(t, `gust.topology.sites: {"*": eu, far: us}`, "eu", "us")[0]
	out := t.TempDir()
	testbed.Must(t, eu.JavaSubmit(t.Context(), "org.gust.compat.Circling", "circling", out, "compat.rows=5000", "topology.max.spout.pending=400"))
	var largest int64
	var done int
	defer func() { t.Logf("%d rows are done, and the largest buffer had %d bytes", done, largest) }()
	poll().Check(t, "all rows to finish their laps", func() (bool, error) {
		var report sitestore.Report
		testbed.Must(t, json.Unmarshal([]byte(command(t, eu, "site ls --json")), &report))
		for _, part := range report.Parts {
			for _, flow := range part.Flows {
				largest = max(largest, flow.Waiting)
			}
		}
		book, err := ledger.Read(out)
		done = ledger.Distinct(book.Verb("near", "done"), 0)
		return done == rows, err
	})
	if largest < 1<<20 || largest > 30<<20 {
		t.Errorf("a buffer should have been full, and the spout should then have stopped")
	}
}
