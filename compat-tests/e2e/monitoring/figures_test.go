// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file compares every figure of Storm's REST API and every built-in metric between Storm's worker and the fast path.

package monitoring

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/monitor"
)

// tolerance is how far the figures whose names match may differ: by a share of the larger one, plus a fixed amount.
type tolerance struct {
	names        string
	share, fixed float64
	// documented, if not empty, is the passage of the manual that allows any difference.
	documented string
}

// tolerances are tried in order. A figure that matches none must be equal.
var tolerances = []tolerance{
	{names: `__gust-`, documented: "the further gauges `__gust-busy-ms` and `__gust-backpressure-ms`"},
	{names: `__acker|__ack_|worker-transfer-queue|iconnection-(sent|pending)`, documented: "the ackers execute far fewer tuples, and workers exchange fewer"},
	{names: `__system (memory|GC|threads|CGroup|workerCpu)`, documented: "The figures of the JVM's memory, threads and processor time differ"},
	{names: `(?i)uptime|__metrics|doHeartbeat`, share: 0.3, fixed: 5}, // These grow with the time.
	{names: `iconnection-reconnects`, fixed: 100},                     // One worker starts before the other.
	{names: `^metric .*latency`, share: 0.3, fixed: 150},              // This is the highest average of three tuples.
	{names: `(?i)latency`, share: 0.2, fixed: 60},
	{names: `(__| :?)capacity$`, share: 0.3, fixed: 0.02},
	{names: `__skipped-`, share: 0.3, fixed: 100},
	{names: `arrival_rate_secs`, share: 0.5, fixed: 1},
	{names: `population`, fixed: 5},
	{names: `pct_full`, fixed: 0.001},
	{names: `sojourn_time_ms`, fixed: 10_000}, // A spout that blocks has a few ticks in its queue, which arrive every two seconds.
}

var (
	// identities matches the numbers that are no figures, and address the part of a metric's name that differs between two runs.
	identities = regexp.MustCompile(`[ :]port$|startTimeSecs`)
	address    = regexp.MustCompile(`localhost:\d+`)
	// momentary matches the metrics whose highest value depends on the moment of a tick, so that their median is compared.
	momentary = regexp.MustCompile(`population|pct_full|sojourn_time_ms`)
)

// figures has numbers by their names.
type figures map[string]float64

// add flattens a JSON value. The elements of a list are named by their ids, because their order may differ.
func (f figures) add(name string, value any) {
	switch v := value.(type) {
	case map[string]any:
		for key, inner := range v {
			f.add(name+" "+key, inner)
		}
	case []any:
		for _, element := range v {
			var ids []string
			object, _ := element.(map[string]any)
			for _, key := range []string{"id", "spoutId", "boltId", "component", "component_id", "stream", "stream_id", "window"} {
				if id, isString := object[key].(string); isString {
					ids = append(ids, id)
				}
			}
			f.add(name+" "+strings.Join(ids, "/"), element)
		}
	case float64:
		f.note(name, v)
	case string:
		if number, err := strconv.ParseFloat(v, 64); err == nil {
			f.note(name, number)
		}
	}
}

// note keeps the highest value of a figure.
func (f figures) note(name string, value float64) {
	if identities.MatchString(name) {
		return
	}
	if before, known := f[name]; !known || value > before {
		f[name] = value
	}
}

// figuresRun is a run of the topology Figures.
type figuresRun struct {
	t             *testing.T
	site          *gustcluster.Site
	name, id, out string
}

func startFigures(t *testing.T, s *gustcluster.Site, name string, conf ...string) *figuresRun {
	t.Helper()
	r := &figuresRun{t: t, site: s, name: name, out: t.TempDir()}
	conf = append(conf, "topology.stats.sample.rate=1.0", "topology.builtin.metrics.bucket.size.secs=2",
		"topology.enable.v2.metrics.tick=true", "topology.v2.metrics.tick.interval.seconds=2")
	testbed.Must(t, s.JavaSubmit(t.Context(), "org.gust.compat.Figures", append([]string{name, r.out}, conf...)...))
	var err error
	r.id, err = s.TopologyID(t.Context(), name)
	testbed.Must(t, err)
	return r
}

func (r *figuresRun) rest(route string) (page map[string]any) {
	_, text := get(r.t, fmt.Sprintf("http://127.0.0.1:%d/api/v1/topology/%s%s", r.site.UIPort, r.id, route))
	testbed.Must(r.t, json.Unmarshal([]byte(text), &page))
	return page
}

// read returns all figures. The streams of the system appear only in the metrics, where they have names of their own.
func (r *figuresRun) read() figures {
	f := figures{}
	page := r.rest("")
	delete(page, "configuration")
	f.add("topology", page)
	f.add("streams", r.rest("/metrics"))
	f.add("visualization", r.rest("/visualization"))
	for _, id := range []string{"blocking", "quick", "bursty", "relay", "sink", "eager", "slow"} {
		f.add("component "+id, r.rest("/component/"+url.PathEscape(id)))
	}
	text, _ := os.ReadFile(filepath.Join(r.out, "metrics")) // It may not exist yet.
	series := map[string][]float64{}
	for line := range strings.Lines(string(text)) {
		cells := strings.Split(strings.TrimSpace(line), "\t")
		if len(cells) != 3 || !strings.HasSuffix(line, "\n") {
			continue
		}
		if value, err := strconv.ParseFloat(cells[2], 64); err == nil {
			name := "metric " + cells[0] + " " + address.ReplaceAllString(cells[1], "peer")
			series[name] = append(series[name], value)
		}
	}
	for name, values := range series {
		slices.Sort(values)
		if momentary.MatchString(name) {
			f.note(name, values[len(values)/2])
		} else {
			f.note(name, values[len(values)-1])
		}
	}
	return f
}

// await waits until some figures have reached their values.
func (r *figuresRun) await(what string, least figures) {
	r.t.Helper()
	var now figures
	explain := func() string { return fmt.Sprint(now) }
	testbed.Poll{Limit: 4 * time.Minute, Every: time.Second, Explain: explain}.Until(r.t, what, func() bool {
		now = r.read()
		return !slices.ContainsFunc(slices.Collect(maps.Keys(least)), func(name string) bool {
			value, known := now[name]
			return !known || value < least[name]
		})
	})
}

func compareFigures(t *testing.T, storm, fast figures) {
	t.Helper()
	manual, err := os.ReadFile(filepath.Join("..", "..", "..", "docs", "operate", "fast-path.md"))
	testbed.Must(t, err)
	all := maps.Clone(storm)
	maps.Copy(all, fast)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		var allowed tolerance
		if i := slices.IndexFunc(tolerances, func(c tolerance) bool { return regexp.MustCompile(c.names).MatchString(name) }); i >= 0 {
			allowed = tolerances[i]
		}
		a, onStorm := storm[name]
		b, onFast := fast[name]
		switch {
		case !strings.Contains(string(manual), allowed.documented):
			t.Fatalf("%s may differ, but the manual does not say %q", name, allowed.documented)
		case allowed.documented != "":
		case onStorm != onFast:
			t.Errorf("%s exists on Storm's worker: %v, and on the fast path: %v", name, onStorm, onFast)
		case math.Abs(a-b) > allowed.fixed+allowed.share*max(a, b):
			t.Errorf("%s is %v on Storm's worker, and %v on the fast path", name, a, b)
		}
	}
	t.Logf("%d figures were compared", len(all))
}

func TestTheFastPathKeepsStormsFigures(t *testing.T) {
	more := []string{"gust.worker.cds.enabled: false", "executor.metrics.frequency.secs: 2"}
	s := gustcluster.Prepare(t, gustcluster.Options{Dir: t.TempDir(), Dev: true, Slots: 4, More: more})
	testbed.Must(t, s.Start(t.Context()))
	for _, workers := range []string{"1", "2"} {
		t.Run("workers="+workers, func(t *testing.T) {
			var runs []*figuresRun
			for _, fast := range []string{"false", "true"} {
				r := startFigures(t, s, "fast-"+fast+workers, "topology.workers="+workers, "gust.worker.java.fast="+fast)
				r.await("all workers to start", figures{"metric blocking receive-queue-capacity": 1, "metric bursty receive-queue-capacity": 1})
				testbed.Must(t, os.WriteFile(filepath.Join(r.out, "go"), nil, 0o600))
				runs = append(runs, r)
			}
			var results []figures
			for _, r := range runs { // Both are read at about the same age, when their last heartbeats cover an idle time.
				r.await("the end of the loads", figures{"topology topologyStats :all-time acked": 490, "metric blocking __ack-count-default": 40})
				r.await("idle heartbeats", figures{"metric __system uptimeSecs": max(r.read()["metric __system uptimeSecs"]+6, 40)})
				results = append(results, r.read())
			}
			compareFigures(t, results[0], results[1])
			testbed.Must(t, s.KillTopology(t.Context(), runs[0].name), s.KillTopology(t.Context(), runs[1].name))
		})
	}
}

func TestAClassThatKryoLacksIsNamed(t *testing.T) {
	s := gustcluster.Prepare(t, gustcluster.Options{Dir: t.TempDir(), Dev: true, Slots: 2, More: []string{"gust.worker.cds.enabled: false"}})
	testbed.Must(t, s.Start(t.Context()))
	startFigures(t, s, "lacking", "topology.workers=2", "compat.unregistered=true")
	awaitFlow(t, s, "lacking", "the advice", func(f *flow) bool {
		return slices.ContainsFunc(f.Problems, func(p monitor.Problem) bool {
			return strings.Contains(p.Advice, "has the class java.util.") && strings.Contains(p.Advice, "topology.kryo.register")
		})
	})
}
