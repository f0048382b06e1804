// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs examples/sites-views in three sites, between Kafka, a schema registry and PostgreSQL.

package dataflow

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/kafkatest"
	"github.com/gust-stream/gust/internal/testbed/pgtest"
	"github.com/gust-stream/gust/thrift/monitor"
)

const (
	adSchema = `{"type": "record", "name": "Ad", "fields": [{"name": "time", "type": {"type": "long", "logicalType": "timestamp-millis"}},
		{"name": "type", "type": "string"}, {"name": "campaign", "type": "string"}]}`
	adPartitions, campaigns = 2, 5
)

// buildExample builds the example after replacing each old text in it by a new one.
func buildExample(t *testing.T, oldAndNew ...string) string {
	t.Helper()
	root, err := testbed.Root()
	source := filepath.Join(root, "examples", "sites-views", "main.go")
	text, readErr := os.ReadFile(source)
	if err != nil || readErr != nil {
		t.Fatal(err, readErr)
	}
	dir := t.TempDir()
	changed, overlay, program := filepath.Join(dir, "main.go"), filepath.Join(dir, "overlay.json"), filepath.Join(dir, "views")
	if err := errors.Join(
		os.WriteFile(changed, []byte(strings.NewReplacer(oldAndNew...).Replace(string(text))), 0o600),
		os.WriteFile(overlay, fmt.Appendf(nil, `{"Replace": {%q: %q}}`, source, changed), 0o600),
	); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "go", "build", "-overlay", overlay, "-ldflags=-s -w", "-o", program)
	cmd.Dir = filepath.Dir(source)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("build the example: %v: %s", err, out)
	}
	return program
}

// registerAds returns the header of the records, which has the id of their schema.
func (s *spread) registerAds(registry *url.URL) []byte {
	body := strings.NewReader(fmt.Sprintf(`{"schema": %q}`, adSchema))
	answer, err := http.Post(registry.JoinPath("subjects/ads-value/versions").String(), "application/vnd.schemaregistry.v1+json", body)
	s.Must(err)
	defer func() { s.Must(answer.Body.Close()) }()
	var schema struct{ ID uint32 }
	if s.Must(json.NewDecoder(answer.Body).Decode(&schema)); answer.StatusCode != http.StatusOK {
		s.t.Fatal("register the schema:", answer.Status)
	}
	return binary.BigEndian.AppendUint32([]byte{0}, schema.ID)
}

// adFeed writes ads whose event time advances ten times as fast as the clock, so the job always has open windows.
type adFeed struct {
	broker *kafkatest.Broker
	header []byte
	// second is the event time of the ads that are being written. counts has the views and clicks by window and campaign.
	second atomic.Int64
	counts map[[2]int64][2]int64
}

func (f *adFeed) record(site string, partition int32, millis int64, kind string, campaign int64) *kgo.Record {
	value := binary.AppendVarint(slices.Clone(f.header), millis) // Avro encodes numbers as Go does.
	for _, text := range []string{kind, fmt.Sprint("c", campaign)} {
		value = append(binary.AppendVarint(value, int64(len(text))), text...)
	}
	return &kgo.Record{Topic: "ads-" + site, Partition: partition, Value: value}
}

// run writes until stop ends, and then ads that complete all windows before their own.
func (f *adFeed) run(ctx, stop context.Context) error {
	rng := rand.New(rand.NewPCG(1, 2))
	for last := false; !last; {
		last = clock.Wait(stop, 100*time.Millisecond) != nil
		second := f.second.Add(1)
		var records []*kgo.Record
		for i := range len(threeSites) * adPartitions {
			site, partition := threeSites[i/adPartitions], int32(i%adPartitions)
			for range 20 {
				kind, campaign := rng.IntN(2), rng.Int64N(campaigns)
				key := [2]int64{second - second%10, campaign}
				counts := f.counts[key]
				counts[kind]++
				f.counts[key] = counts
				records = append(records, f.record(site, partition, second*1000+rng.Int64N(1000), [...]string{"view", "click"}[kind], campaign))
			}
			if last {
				records = append(records, f.record(site, partition, (second+30)*1000, "view", 0))
			}
		}
		if err := f.broker.Client.ProduceSync(ctx, records...).FirstErr(); err != nil {
			return err
		}
	}
	return nil
}

// lines returns one of the counts for the windows that begin in a period, in the form of rowsOf.
func (f *adFeed) lines(kind int, from, to int64) (lines []string) {
	for key, counts := range f.counts {
		if key[0] >= from && key[0] < to {
			lines = append(lines, fmt.Sprintf("%d:c%d:%d", key[0], key[1], counts[kind]))
		}
	}
	slices.Sort(lines)
	return lines
}

func (s *spread) rowsOf(db *pgtest.Server, column string, from, to int64) []string {
	text, err := db.Query(s.t.Context(), fmt.Sprintf(`SELECT string_agg(concat_ws(':', second, campaign, %s), ' ')
		FROM (SELECT *, extract(epoch FROM start)::bigint AS second FROM counts) AS c WHERE second >= %d AND second < %d`, column, from, to))
	s.Must(err)
	return slices.Sorted(strings.FieldsSeq(text))
}

func TestSitesCountAvroIntoPostgreSQL(t *testing.T) {
	kafkatest.Need(t)
	testbed.Need(t, pgtest.Programs)
	testbed.Input("../../../dataflow")
	first := buildExample(t)
	second := buildExample(t, "Views int64 }", "Clicks, Views int64 }", "t.Views++\n", "t.Views++\n} else {\nt.Clicks++\n", "tally{a.Views", "tally{a.Clicks + b.Clicks, a.Views")
	s := startEmptySites(t, []string{"one", "two", "three"}, nil)
	s.job = &job{Cluster: s.sites["eu"], t: t, name: "views"}
	ctx, host := t.Context(), s.network.Center
	broker, err := kafkatest.Start(ctx, kafkatest.Options{Dir: t.TempDir(), Host: host})
	s.Must(err)
	t.Cleanup(broker.Close)
	db, err := pgtest.StartOn(ctx, host)
	s.Must(err)
	t.Cleanup(db.Close)
	// Without the manual's primary key, a repeated row stays visible.
	_, err = db.Query(ctx, "CREATE TABLE counts (campaign text, start timestamptz, views bigint, clicks bigint)")
	s.Must(err)
	registry := kafkatest.StartRegistry(t, host)
	t.Setenv("DATABASE", db.URL+"?password="+pgtest.Password)
	for _, site := range threeSites {
		s.Must(broker.CreateTopic(ctx, "ads-"+site, adPartitions))
		t.Setenv("BROKERS_"+site, broker.Plain)
		t.Setenv("REGISTRY_"+site, registry.String())
	}

	feed, fed := &adFeed{broker: broker, header: s.registerAds(registry), counts: map[[2]int64][2]int64{}}, make(chan error, 1)
	feed.second.Store(time.Now().Add(-24 * time.Hour).Unix())
	feeding, stop := context.WithCancel(ctx)
	defer stop()
	go func() { fed <- feed.run(ctx, feeding) }()
	// catchUp waits for the results of a window that has not begun yet, and returns its start.
	catchUp := func(after string) int64 {
		start := feed.second.Load()/10*10 + 10
		s.AwaitEvery(250*time.Millisecond, "results after "+after, func() bool { return len(s.rowsOf(db, "views", start, start+10)) >= campaigns })
		t.Log("the results are current after", after)
		return start
	}
	run := func(args ...string) {
		out, err := s.gust("eu", args...)
		if t.Log(out); err != nil {
			t.Fatal(err)
		}
	}

	run("submit", first, "-c", "gust.update.healthy.secs=3")
	catchUp("the submit")

	heal := s.network.CutLine("eu", "asia")
	s.shows("eu", "that asia holds the windows back", func(f *monitor.Flow) bool {
		c := crossingOf(f, "count.asia.outbox")
		return c.State == monitor.CrossingUnreachable && c.Holding
	})
	heal()
	catchUp("a partition")

	for _, name := range []string{"eu", "us"} {
		site := s.sites[name]
		site.AwaitReplicas()
		site.Lose(site.WorkersNamed(s.name)[0].Supervisor)
	}
	catchUp("the loss of a machine in the receiving site and in a sending one")

	s.AwaitEvery(time.Second, "the lost machines to be given up", func() bool {
		_, err := s.gust("eu", "submit", second, "--update", "--dry-run")
		return err == nil
	})
	run("submit", second, "--update", "-c", "gust.update.healthy.secs=3")
	clicked := catchUp("an update that adds a field")
	run("rollback", s.name)
	catchUp("its rollback")

	stop()
	s.Must(<-fed)
	end := feed.second.Load() + 1
	want := feed.lines(0, 0, end)
	s.AwaitEvery(250*time.Millisecond, "the last results", func() bool { return len(s.rowsOf(db, "views", 0, end)) >= len(want) })
	s.Kill(s.name)
	if diff := cmp.Diff(want, s.rowsOf(db, "views", 0, end+60)); diff != "" {
		t.Errorf("the views differ:\n%s", diff)
	}
	if diff := cmp.Diff(feed.lines(1, clicked, clicked+10), s.rowsOf(db, "clicks", clicked, clicked+10)); diff != "" {
		t.Errorf("the added field differs:\n%s", diff)
	}
	t.Log("compared", len(want), "rows")
}
