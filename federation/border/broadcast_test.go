// SPDX-License-Identifier: Apache-2.0

// This file tests the copies of a broadcast.

package border

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/messaging/frame"
	"github.com/gust-stream/gust/topology"
	"github.com/gust-stream/gust/tuple"
)

// ruled returns a topology with a spout in eu (task 6), which broadcasts to a regional bolt (tasks 4 and 5). Task 2 is the copier.
func ruled(regions ...string) multisite.Record {
	return multisite.Record{ID: "ruled", Home: "eu", Plan: multisite.Plan{
		TimeoutSecs: 30, Components: []multisite.Component{
			{ID: topology.BorderID, First: 1, Last: 1, Streams: []string{tuple.InitStream}},
			{ID: topology.BroadcastID, First: 2, Last: 2, Streams: []string{tuple.AckStream}},
			{ID: topology.AckerID, First: 3, Last: 3, Streams: []string{tuple.AckStream}},
			{ID: "filter", First: 4, Last: 5, Streams: []string{tuple.AckStream}},
			{ID: "rules", First: 6, Last: 6, Streams: []string{tuple.InitStream, "default"}},
		},
		Broadcasts: []multisite.Broadcast{{From: "rules", Stream: "default", To: "filter"}},
		Placement: multisite.Placement{
			Members: []string{"asia", "eu", "hq", "us"}, Sites: map[string][]string{"rules": {"eu"}}, Regions: map[string][]string{"filter": regions},
		},
	}}
}

// destinationsIn returns "SITE/TASK" for each tuple of a batch from eu, as the receiving site finds it.
func destinationsIn(t *testing.T, b *Border, batch []byte) (all []string) {
	t.Helper()
	for len(batch) > 0 {
		var c wireTuple
		var err error
		batch, err = c.fromBatch(batch)
		testbed.Must(t, err)
		ch, err := b.tasks.channelOf(&c, "eu")
		testbed.Must(t, err)
		all = append(all, fmt.Sprint(ch.site, "/", c.task))
	}
	return all
}

func TestABroadcastReachesEachTaskOfEachRegionOnce(t *testing.T) {
	for _, c := range []struct {
		regions []string
		// sent has the tasks for which a worker in eu sends the tuple to the gateway.
		sent []uint64
	}{{[]string{"asia", "eu", "us"}, []uint64{2}}, {[]string{"asia", "us"}, []uint64{2, 4, 5}}} {
		eu := runEU(t, t.TempDir(), ruled(c.regions...))
		r := workerReader{Border: eu.Border}
		for _, task := range c.sent {
			payload := (&wireTuple{task: task, source: 6, stream: 2}).appendFrame(nil, 7, int64(task))[frameHead:]
			testbed.Must(t, r.add(t.Context(), frame.Frame{Code: int16(task), Payload: payload}))
		}
		var got []string
		edges := map[int32]int64{}
		for _, h := range r.builders {
			got = append(got, destinationsIn(t, eu.Border, h.batch)...)
			for _, a := range h.anchors {
				edges[a.bolt] ^= a.edge
				if a.bolt == 2 && a.edge == 2 {
					t.Errorf("%v: one copy alone would complete the tree", c.regions)
				}
			}
		}
		slices.Sort(got)
		if diff := cmp.Diff([]string{"asia/4", "asia/5", "us/4", "us/5"}, got); diff != "" {
			t.Errorf("%v: %s", c.regions, diff)
		}
		for _, task := range c.sent {
			if edges[int32(task)] != int64(task) {
				t.Errorf("%v: the acks for task %d add up to %d", c.regions, task, edges[int32(task)])
			}
		}
	}
}

func TestACopyKeepsItsRegionInTheNextVersion(t *testing.T) {
	wiring := func(regions ...string) multisite.Wiring {
		return multisite.Wiring{ID: "old", Edges: []multisite.Edge{{
			From: multisite.TaskRange{ID: "rules", First: 6, Last: 6}, To: multisite.TaskRange{ID: "filter", First: 4, Last: 5},
			Stream: "default", StreamID: 2, Grouping: "all", Regions: regions,
		}}}
	}
	s := ruled("asia", "us")
	s.Succession = &multisite.Succession{Current: wiring("asia", "us"), Earlier: []multisite.Wiring{wiring("hq", "us", "west")}}
	b := New(Config{Site: "eu", Span: s}, zap.NewNop())
	var old []byte
	for region := range uint64(3) {
		old = (&wireTuple{task: 5, source: 6, stream: 2, region: region + 1}).appendToBatch(old)
	}
	fitting, leftovers, err := b.earlier[0].translateBatch(old)
	testbed.Must(t, err)
	if diff := cmp.Diff([]string{"us/5"}, destinationsIn(t, b, fitting)); diff != "" {
		t.Error(diff)
	}
	if len(leftovers) > 0 {
		t.Error("the copies for removed regions are kept")
	}
}

func TestATupleNeedsARegionOfItsBolt(t *testing.T) {
	b := New(Config{Site: "us", Span: ruled("asia", "us")}, zap.NewNop())
	for region, valid := range map[uint64]bool{0: false, 1: false, 2: true, 3: false, 1 << 40: false} {
		batch := (&wireTuple{task: 4, source: 6, stream: 2, region: region}).appendToBatch(nil)
		if _, err := b.tasks.index(nil, batch, channel{site: "eu", Bolt: 4}, "us"); (err == nil) != valid {
			t.Errorf("region %d: %v", region, err)
		}
	}
}

func TestAFullChannelToARegionHoldsItsSendersBack(t *testing.T) {
	for _, c := range []struct {
		regions []string
		want    []int32
	}{{[]string{"us"}, []int32{2, 4, 5}}, {[]string{"eu", "us"}, []int32{2}}} {
		b := New(Config{Site: "eu", Span: ruled(c.regions...)}, zap.NewNop())
		b.pressure.set(channel{site: "us", Bolt: 4}, true)
		status, _ := b.pressure.status(b.tasks, map[string]int{"us": 1}, "us")
		if diff := cmp.Diff(c.want, status.Blocked); diff != "" {
			t.Errorf("the blocked tasks with the regions %v: %s", c.regions, diff)
		}
	}
}
