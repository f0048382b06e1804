// SPDX-License-Identifier: Apache-2.0

package sim_test

// This file sends late records to the operators that admit them, in another site than their source's.

import (
	"fmt"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow"
)

func TestAllowedLatenessHoldsAcrossTheBorder(t *testing.T) {
	t.Parallel()
	eu, us, out, df := new(feed).add(1, 5).add(1, 1500), new(feed).add(1, 7).add(1, 1500), ledger{}, newDataflow()
	feeds := map[string]*feed{"eu": eu, "us": us}
	events := dataflow.FromSites(df, "in", []string{"eu", "us"}, func(site string) dataflow.Source[event] { return feeds[site] }, byEventTime())
	firing := dataflow.Firing{Lateness: 2 * time.Second}
	updates := dataflow.AggregateUpdates(dataflow.KeyBy(events, eventKey), "sum", dataflow.Tumbling(time.Second), eventSum(), firing).InSite("hub")
	// The results cross another border, in the order of their revisions.
	dataflow.To(dataflow.Map(updates, func(u dataflow.Update[int64, int64]) string {
		return fmt.Sprint(u.Start.UnixMilli(), " #", u.Revision, " ", u.Timing, " ", u.Value)
	}), "out", out, dataflow.InSite("us"), dataflow.Tasks(1))
	s := newSites(t, df, "eu", "us", "hub")
	s.expect(out, "0 #1 on time 2")

	eu.add(1, 8)
	s.expect(out, "0 #1 on time 2", "0 #2 late 3")

	// The first of these is within the lateness when its source reads it. It still counts when it arrives long afterwards, together with the
	// tag that ends the lateness. The last is beyond it.
	heal := s.Partition("eu", "hub")
	eu.add(1, 9).add(1, 9000).add(1, 10).end()
	us.add(1, 9000).end()
	s.settle()
	s.start(df, "eu", "hub")
	heal()
	s.expect(out, "0 #1 on time 2", "0 #2 late 3", "0 #3 late 4", "1000 #1 on time 2", "9000 #1 on time 2")
}

func TestLateChangesOfATableCrossTheBorder(t *testing.T) {
	t.Parallel()
	records, out, df := new(feed).add(1, 20).add(1, 3000), ledger{}, newDataflow()
	changes := &feed{events: []event{{0, 10, 100}, {1, 2000, 0}}}
	left := dataflow.From(df, "records", records, byEventTime(), dataflow.InSite("us"))
	right := dataflow.From(df, "changes", changes, byEventTime(), dataflow.InSite("eu"))
	joined := dataflow.JoinTable(dataflow.KeyBy(left, eventKey), dataflow.KeyBy(right, eventKey), "join", nil, func(e event, row *event) string {
		return fmt.Sprint(e.Time, " ", row)
	}).InSite("hub")
	dataflow.To(joined, "out", out, dataflow.Tasks(1))
	s := newSites(t, df, "eu", "us", "hub")
	s.expect(out, "20 &{0 10 100}")

	// The late change applies to the record that is waiting. The late record is dropped.
	heal := s.Partition("eu", "hub")
	changes.events = append(changes.events, event{0, 15, 200})
	changes.end()
	records.add(1, 30).end()
	s.expect(out, "20 &{0 10 100}")
	s.start(df, "eu", "hub")
	heal()
	s.expect(out, "20 &{0 10 100}", "3000 &{0 15 200}")
}
