// SPDX-License-Identifier: Apache-2.0

// This file tests a site whose gateways lose their disks.

package gateway

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/federation/stream"
	"github.com/gust-stream/gust/federation/stream/query"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/storm"
)

// twoDisks is the site eu with two gateways, a topology that sends tuples to us, and the stream "notes".
type twoDisks struct {
	eu, us          *site
	id              string
	sender, bolt    *standIn
	client          *stream.Client
	active, standby *site
	rows            int
}

// startTwoDisks leaves the gateway of us stopped.
func startTwoDisks(t *testing.T) *twoDisks {
	t.Helper()
	d := &twoDisks{}
	d.eu, d.us = startPair(t, "run")
	d.client = stream.NewClient(d.eu.Conf)
	nimbustest.Until(t, "the stream", func() bool { return d.client.Create(t.Context(), "notes", notes()) == nil })
	placement := config.Conf{config.GustTopologySites: map[string]any{"spout": "eu", "*": "us"}}
	d.id = nimbustest.Submit(t, d.eu.Client(t), "words", placement, nimbustest.WordCount(1, 1, 1))
	d.bolt = d.us.standIn(t, d.id)
	d.sender = d.eu.standIn(t, d.id)
	d.eu.stop()
	d.us.stop()
	d.active = d.eu.startOn(t, hostA)
	d.active.awaitRole(t, roleActive)
	d.standby = d.eu.startOn(t, hostB)
	return d
}

func (s *site) host() string { return s.gateway.cfg.Election.Host }

func (s *site) loseDisk(t *testing.T) {
	t.Helper()
	s.stop()
	cfg := s.gateway.cfg
	testbed.Must(t, os.RemoveAll(cfg.Dir), os.RemoveAll(cfg.Streams.Dir), os.RemoveAll(cfg.replicaStoreDir()))
}

// awaitInSync also waits until the standby has no buffers of its own left.
func (d *twoDisks) awaitInSync(t *testing.T) {
	t.Helper()
	var status []sitestore.GatewayStatus
	defer func() { t.Logf("the gateways: %+v", status) }()
	nimbustest.Until(t, "the standby is in sync", func() bool {
		own, _ := filepath.Glob(filepath.Join(d.standby.gateway.cfg.Dir, d.id, "*", "*"))
		g := d.active.gateway.candidate.active()
		if g == nil {
			return false
		}
		status = g.gatewayStatus()
		return len(own) == 0 && slices.ContainsFunc(status, func(s sitestore.GatewayStatus) bool { return s.InSync })
	})
}

// swap waits until the standby has taken over, and starts the other gateway again.
func (d *twoDisks) swap(t *testing.T) {
	t.Helper()
	former := d.active.host()
	d.active = d.standby
	d.active.awaitRole(t, roleActive)
	d.standby = d.eu.startOn(t, former)
}

// work has some tuples acked and a row confirmed.
func (d *twoDisks) work(t *testing.T) {
	t.Helper()
	d.sender.emitAcked(t, 50)
	d.rows++
	publish(t, d.client, d.rows)
}

// checkRows expects every confirmed row in its order.
func (d *twoDisks) checkRows(t *testing.T) {
	t.Helper()
	reader := d.client.Subscribe("eu/notes", stream.Subscription{})
	defer reader.Close()
	var rows, want [][]any
	nimbustest.Until(t, "all rows", func() bool {
		delivery, _ := reader.Next(t.Context(), 100)
		rows = append(rows, delivery.Rows...)
		return len(rows) >= d.rows
	})
	for n := range d.rows {
		want = append(want, []any{n + 1})
	}
	if fmt.Sprint(rows) != fmt.Sprint(want) {
		t.Errorf("rows: %v", rows)
	}
}

func TestAStandbyContinuesInOrder(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	d := startTwoDisks(t)
	d.work(t)
	d.awaitInSync(t)
	d.work(t)
	d.active.loseDisk(t)
	d.swap(t)
	d.work(t)

	t.Log("a gateway that returns with its disk repeats nothing")
	d.awaitInSync(t)
	d.work(t)
	d.active.stop()
	d.swap(t)
	d.awaitInSync(t)
	d.work(t)
	d.us.start(t, nil)
	// A tuple that was on its way at a failover may come late, but was not acked.
	arrived := d.bolt.awaitAll(t, d.sender)
	acked, _ := d.sender.seen()
	arrived = slices.DeleteFunc(arrived, func(n int64) bool { return !slices.Contains(acked, n) })
	if !slices.IsSorted(arrived) || len(slices.Compact(slices.Clone(arrived))) != len(arrived) {
		t.Errorf("the tuples came out of order or twice: %v", arrived)
	}
	d.checkRows(t)
}

func TestAStandbyHasTheRowsOfAStreamWhoseSyncHasFailed(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	disk := testbed.NewThinDisk(t)
	d := &twoDisks{}
	d.eu, _ = startPair(t, "run")
	d.eu.stop()
	d.active = &site{Site: d.eu.Site}
	d.active.start(t, func(cfg *Config) {
		cfg.Election = ElectionConfig{Hosts: []string{hostA, hostB}, Host: hostA, Timeout: maxElectionTimeout}
		cfg.Bind = hostA
		cfg.Streams.Listen = hostA + ":0"
		cfg.Streams.Dir = filepath.Join(disk.Dir, "streams")
	})
	d.active.awaitRole(t, roleActive)
	d.standby = d.eu.startOn(t, hostB)
	client := stream.NewClient(d.eu.Conf)
	texts := query.Definition{Schema: query.Schema{{Name: "text", Type: query.String}}, RetainMB: 8}
	nimbustest.Until(t, "the stream", func() bool { return client.Create(t.Context(), "texts", texts) == nil })
	confirm := func(ctx context.Context, text string) error {
		p, err := client.Publish(ctx, "texts")
		if err != nil {
			return err
		}
		defer p.Close()
		if _, err := p.Add(text); err != nil {
			return err
		}
		return p.Flush(ctx)
	}
	testbed.Must(t, confirm(t.Context(), "before"))
	d.awaitInSync(t)

	repair := disk.FailSyncs()
	// The first rows may fit into blocks that have been written before.
	nimbustest.Until(t, "a sync fails", func() bool { return confirm(t.Context(), strings.Repeat(".", 20<<10)) != nil })
	repair()
	nimbustest.Until(t, "a row is confirmed", func() bool { return confirm(t.Context(), "after") == nil })
	d.awaitInSync(t)
	testbed.Must(t, confirm(t.Context(), "last"))
	d.active.stop()
	d.standby.awaitRole(t, roleActive)

	reader := client.Subscribe("eu/texts", stream.Subscription{})
	defer reader.Close()
	var got []string
	nimbustest.Until(t, "the last row", func() bool {
		delivery, _ := reader.Next(t.Context(), 100)
		for _, row := range delivery.Rows {
			got = append(got, strings.Trim(fmt.Sprint(row[0]), "."))
		}
		return slices.Contains(got, "last")
	})
	if words := slices.Compact(strings.Fields(strings.Join(got, " "))); fmt.Sprint(words) != "[before after last]" {
		t.Errorf("the standby has the rows %v", words)
	}
}

func TestNothingAckedIsLostUnderFaults(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	d := startTwoDisks(t)
	var paused sync.Mutex
	var spout sync.WaitGroup
	defer spout.Wait()
	emitting, stop := context.WithCancel(t.Context())
	defer stop()
	spout.Go(func() {
		for clock.Wait(emitting, 2*time.Millisecond) == nil {
			paused.Lock()
			d.sender.emit()
			paused.Unlock()
		}
	})
	linked := false
	faults := []func(){
		func() { // The active gateway loses its disk.
			d.awaitInSync(t)
			d.active.loseDisk(t)
			d.swap(t)
		},
		func() { // The standby loses its disk, and work goes on.
			d.awaitInSync(t)
			d.standby.loseDisk(t)
			d.work(t)
			d.standby = d.eu.startOn(t, d.standby.host())
		},
		func() { // The active gateway restarts, whatever the standby has.
			d.active.stop()
			d.swap(t)
		},
		func() { // A standby that is behind takes over, and the other gateway returns.
			d.standby.stop()
			d.work(t)
			d.active.stop()
			d.standby = d.eu.startOn(t, d.standby.host())
			d.swap(t)
		},
		func() { // A gateway with an empty disk is elected, and the standby hands its mirrors over.
			paused.Lock()
			defer paused.Unlock()
			d.awaitInSync(t)
			d.sender.settle(t)
			d.standby.stop()
			d.active.loseDisk(t)
			d.active = d.eu.startOn(t, d.active.host())
			d.active.awaitRole(t, roleActive)
			d.standby = d.eu.startOn(t, d.standby.host())
		},
		func() { // The link fails or returns.
			if linked {
				d.us.stop()
			} else {
				d.us.start(t, nil)
			}
			linked = !linked
		},
	}
	const seed = 1
	random := rand.New(rand.NewPCG(seed, 0))
	for _, i := range append(random.Perm(len(faults)), random.Perm(len(faults))...) {
		t.Logf("seed %d: fault %d", seed, i)
		d.work(t)
		faults[i]()
	}
	stop()
	if !linked {
		d.us.start(t, nil)
	}
	d.bolt.awaitAll(t, d.sender)
	d.checkRows(t)
}

func TestAMirrorThatNoLedgerNamesIsNotServed(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	d := startTwoDisks(t)
	d.awaitInSync(t)
	d.standby.stop()
	d.work(t)
	d.active.stop()
	testbed.Must(t, sitestore.New(d.eu.State).StreamLedger(sitestore.GatewayID{}).Write(t.Context(), struct{}{}))
	d.eu.startOn(t, hostB).awaitRole(t, roleActive)
	nimbustest.Until(t, "the mirror to be set aside", func() bool {
		aside, _ := filepath.Glob(filepath.Join(d.standby.gateway.cfg.Streams.Dir, "_notes.*"))
		return len(aside) == 1
	})
}

func TestASiteIsToldWhatAnAckMeans(t *testing.T) {
	t.Parallel()
	eu, _ := startPair(t, "run")
	eu.submit(t, 1)
	eu.awaitEvent(t, "there is no standby gateway in eu")
	eu.stop()
	active := eu.startOn(t, hostA).awaitRole(t, roleActive)
	if status := active.gatewayStatus()[1]; status.InSync || !strings.Contains(status.Behind, "unreachable") {
		t.Errorf("the missing standby has the status %+v", status)
	}
}

func TestTheBuffersOfAnEndedTopologyLeaveEveryDisk(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	d := startTwoDisks(t)
	d.work(t)
	d.awaitInSync(t)
	former := d.active.gateway.cfg
	unknown := filepath.Join(former.Dir, "absent", "0.0")
	d.active.stop()
	d.standby.awaitRole(t, roleActive)
	d.sender.emitAcked(t, 1)

	// The former gateway has a buffer that nobody has taken over, and cannot hand it over.
	labels, _ := filepath.Glob(filepath.Join(former.Dir, d.id, "*", "*", "mirror"))
	testbed.Must(t, os.Remove(labels[0]), os.CopyFS(unknown, os.DirFS(filepath.Join(former.Dir, d.id, "0.0"))))
	d.eu.StartNimbus(t, nil)
	testbed.Must(t, d.eu.Client(t).KillTopologyWithOpts(t.Context(), "words", &storm.KillOptions{WaitSecs: new(int32)}))
	gone := func(dir string) func() bool {
		return func() bool {
			_, err := os.Stat(filepath.Join(dir, d.id))
			return err != nil
		}
	}
	nimbustest.Until(t, "the active gateway to delete its buffers", gone(d.standby.gateway.cfg.Dir))
	d.eu.startOn(t, hostA)
	nimbustest.Until(t, "the former gateway to delete its buffers", gone(former.Dir))
	if left, _ := os.ReadDir(unknown); len(left) == 0 {
		t.Error("the buffers of a topology that is merely unknown were deleted")
	}
}
