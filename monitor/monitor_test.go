// SPDX-License-Identifier: Apache-2.0

package monitor

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.uber.org/goleak"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/nimbus/stats/statstest"
	"github.com/gust-stream/gust/stateapi/shard"
	calls "github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// ask gives the answer of a started server whose one daemon collects so.
func ask(t *testing.T, conf config.Conf, path, authorization string, collect func(context.Context, *scrape)) (int, string) {
	t.Helper()
	s := New(ConfigFrom(conf, config.GustMetricsDevPort), zap.NewNop())
	s.add(daemon{name: "test", collect: collect})
	s.Started()
	w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil)
	r.Header.Set("Authorization", authorization)
	s.route(w, r)
	return w.Code, w.Body.String()
}

// counts are those of a bolt that has executed n tuples, each for millis.
func counts(t *testing.T, n int64, millis float64) *stats.Counts {
	t.Helper()
	data, err := rpc.Encode(t.Context(), &storm.ClusterWorkerHeartbeat{
		ExecutorStats: map[*storm.ExecutorInfo]*storm.ExecutorStats{{TaskStart: 1, TaskEnd: 1}: statstest.Steady(false, n, millis)},
	})
	testbed.Must(t, err)
	beat, err := stats.Decode(data, 1<<20)
	testbed.Must(t, err)
	return beat.Executors[storm.ExecutorID{1, 1}]
}

// running is a topology with an executor for each component.
func running(name string, c *stats.Counts, components ...string) nimbus.TopologyMetrics {
	now, w := &stats.Topology{}, &stats.Worker{Uptime: 10}
	for _, component := range components {
		now.Executors = append(now.Executors, stats.Executor{First: int32(len(now.Executors)), Component: component, Worker: w, Counts: c})
	}
	return nimbus.TopologyMetrics{ID: name + "-1", Name: name, Stats: func(context.Context) (*stats.Topology, error) { return now, nil }}
}

func numbered(n int) (names []string) {
	for i := range n {
		names = append(names, fmt.Sprint("c", i))
	}
	return names
}

func TestPageListsEveryMetric(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile(filepath.Join("..", "docs", "reference", "metrics.md"))
	testbed.Must(t, err)
	for _, f := range families() {
		if row := fmt.Sprintf("| `%s` | %s | %s |\n", f.name, strings.ReplaceAll(f.labels, " ", ", "), f.help); !strings.Contains(string(page), row) {
			t.Errorf("docs/reference/metrics.md lacks the row\n%s", row)
		}
	}
	if rows := strings.Count(string(page), "\n| `gust_"); rows != len(families()) {
		t.Errorf("the page has %d metrics, the table %d", rows, len(families()))
	}
}

func TestThousandsOfComponentsAreAddedUp(t *testing.T) {
	t.Parallel()
	c := counts(t, 7, 1)
	for _, size := range []struct{ topologies, components, series int }{{1, 5000, 100}, {200, 150, 4800 + 3}, {999, 20, 999*5 + 3}} {
		all := []nimbus.TopologyMetrics{running("small", c, "a", "b", "c")}
		for _, name := range numbered(size.topologies) {
			all = append(all, running(name, c, numbered(size.components)...))
		}
		out := newScrape("")
		addTopologies(t.Context(), out, all, nil)
		executed, total := out.series["gust_bolt_executed_tuples_total"], 0.0
		for _, n := range executed {
			total += n
		}
		if len(executed) > size.series+3 || len(executed) < size.series || total != float64(7*(3+size.topologies*size.components)) ||
			out.dropped > 0 || executed[labelValues{"small", "c"}] != 7 {
			t.Errorf("%+v: %d series with %v tuples, %d dropped", size, len(executed), total, out.dropped)
		}
	}
}

func TestSeriesBeyondTheBoundAreCounted(t *testing.T) {
	t.Parallel()
	var states []shard.Info
	for i, component := range numbered(6000) {
		for _, topology := range []string{"wide", fmt.Sprint("t", i)} {
			var s shard.Info
			s.Topology, s.Component = topology, component
			states = append(states, s)
		}
	}
	_, text := ask(t, nil, "/metrics", "", func(_ context.Context, out *scrape) { addStates(out, states) })
	if n := strings.Count(text, "\ngust_state_tasks{"); n != maxSeries {
		t.Errorf("%d series", n)
	}
	for _, want := range []string{"gust_metrics_dropped_series 6600\n", `gust_state_tasks{component="__other",topology="wide"} 5901`} {
		if !strings.Contains(text, want) {
			t.Errorf("no %s", want)
		}
	}
}

func TestHostileNamesStayApartAndShort(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("é", 1<<19)
	names := []string{"a\"} 1\ngust_forged{x=\"", `back\slash`, "<script>", "\xff", "\xfe", "\x00", "", "🦎 %2F/", long + "a", long + "b"}
	status, text := ask(t, config.Conf{config.GustSiteName: "\xff"}, "/metrics", "", func(ctx context.Context, out *scrape) {
		addTopologies(ctx, out, []nimbus.TopologyMetrics{running(long, counts(t, 1, 1), names...)}, nil)
	})
	if n := strings.Count(text, "\ngust_bolt_executed_tuples_total{"); status != http.StatusOK || n != len(names) || strings.Contains(text, "\ngust_forged") {
		t.Fatalf("%d, %d series: %.2000s", status, n, text)
	}
	for line := range strings.Lines(text) {
		if len(line) > 400 && line[0] != '#' {
			t.Fatalf("a line of %d bytes", len(line))
		}
	}
}

func TestCountersOnlyRise(t *testing.T) {
	t.Parallel()
	var counted tally
	steady := stats.Executor{First: 1, Component: "c", Worker: &stats.Worker{Port: 1, Uptime: 10}, Counts: counts(t, 1000, 1)}
	for _, step := range []struct {
		what             string
		port, uptime     int32
		n                int64
		millis           float64
		executed, inside float64
	}{
		{"first look", 2, 10, 100, 1, 1100, 1100},
		{"more", 2, 20, 150, 1, 1150, 1150},
		{"a mean that falls", 2, 30, 160, 0.5, 1160, 1150},
		{"no heartbeat", 2, 0, -1, 0, 1160, 1150},
		{"the same worker again", 2, 40, 170, 1, 1170, 1170},
		{"a restart with more", 2, 10, 200, 1, 1370, 1370},
		{"a restart that is older", 2, 20, 5, 1, 1375, 1375},
		{"another slot", 3, 50, 10, 1, 1385, 1385},
	} {
		e := stats.Executor{First: 2, Component: "c", Worker: &stats.Worker{Port: step.port, Uptime: step.uptime}}
		if step.n >= 0 {
			e.Counts = counts(t, step.n, step.millis)
		}
		sum := counted.take(&stats.Topology{Executors: []stats.Executor{steady, e}}, maxComponents)["c"].ofBolts
		if float64(sum.Executed) != step.executed || sum.ExecuteMillis != step.inside {
			t.Errorf("%s: %+v", step.what, sum)
		}
	}
}

func TestUnreadStatisticsAreSaidAndNotForgotten(t *testing.T) {
	t.Parallel()
	first, down := running("t", counts(t, 100, 1), "c"), running("t", nil)
	down.Stats = func(context.Context) (*stats.Topology, error) { return nil, context.DeadlineExceeded }
	during, after := newScrape(""), newScrape("")
	counted := addTopologies(t.Context(), newScrape(""), []nimbus.TopologyMetrics{first}, nil)
	counted = addTopologies(t.Context(), during, []nimbus.TopologyMetrics{down}, counted)
	addTopologies(t.Context(), after, []nimbus.TopologyMetrics{running("t", counts(t, 1, 1), "c")}, counted)
	const executed = "gust_bolt_executed_tuples_total"
	if during.errors != 1 || len(during.series[executed]) > 0 || after.series[executed][labelValues{"t", "c"}] != 101 {
		t.Error(during.errors, during.series[executed], after.series[executed])
	}
}

func TestWhoMayRead(t *testing.T) {
	t.Parallel()
	token, empty := filepath.Join(t.TempDir(), "token"), filepath.Join(t.TempDir(), "empty")
	testbed.Must(t, os.WriteFile(token, []byte("right\n"), 0o600), os.WriteFile(empty, []byte("\n"), 0o600))
	for _, c := range []struct {
		conf          config.Conf
		authorization string
		want          int
	}{
		{config.Conf{}, "", 200},
		{config.Conf{config.NimbusAuthorizer: "a.NoopAuthorizer"}, "", 200},
		{config.Conf{config.UiFilter: "any"}, "Bearer ", 403},
		{config.Conf{config.LogviewerFilter: "any"}, "", 403},
		{config.Conf{config.UiHttpsNeedClientAuth: true}, "", 403},
		{config.Conf{config.NimbusAuthorizer: "a.SimpleACLAuthorizer"}, "", 403},
		{config.Conf{config.NimbusAuthorizer: "a.Unknown"}, "", 403},
		{config.Conf{config.UiFilter: "any", config.GustMetricsOpen: true}, "", 200},
		{config.Conf{config.UiFilter: "any", config.GustMetricsBearerFile: token}, "Bearer right", 200},
		{config.Conf{config.GustMetricsBearerFile: token, config.GustMetricsOpen: true}, "", 401},
		{config.Conf{config.GustMetricsBearerFile: token}, "Bearer wrong", 401},
		{config.Conf{config.GustMetricsBearerFile: token}, "right", 401},
		{config.Conf{config.GustMetricsBearerFile: empty}, "Bearer ", 503},
		{config.Conf{config.GustMetricsBearerFile: token + ".gone"}, "Bearer right", 503},
	} {
		status, text := ask(t, c.conf, "/metrics", c.authorization, func(context.Context, *scrape) {})
		if status != c.want || strings.Contains(text, "gust_build_info") != (c.want == 200) {
			t.Errorf("%+v: %d %.200s", c, status, text)
		}
		for path, want := range map[string]int{"/health/ready": 200, "/health/live": 200, "/": 404, "/metrics/": 404, "/debug/pprof/": 404} {
			if status, text := ask(t, c.conf, path, "", nil); status != want {
				t.Errorf("%+v: %s answers %d %s", c, path, status, text)
			}
		}
	}
}

// TestHostilePeersKeepNoScrapeOut leans on the bounds of internal/httpd, whose own tests go further.
func TestHostilePeersKeepNoScrapeOut(t *testing.T) {
	t.Parallel()
	cfg := ConfigFrom(config.Conf{config.GustMetricsDevPort: int64(0)}, config.GustMetricsDevPort)
	l, err := cfg.HTTP.Listen(t.Context(), "127.0.0.1")
	testbed.Must(t, err)
	ended := make(chan error)
	go func() { ended <- New(cfg, zap.NewNop()).Run(t.Context(), l, nil) }()
	t.Cleanup(func() {
		if err := <-ended; err != nil && !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	})
	send := func(text string) net.Conn {
		conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", l.Plain.Addr().String())
		testbed.Must(t, err)
		t.Cleanup(func() { _ = conn.Close() })
		_, _ = io.WriteString(conn, text) // the server may have hung up
		return conn
	}
	for range 100 {
		for _, text := range []string{"", "GET /metr", "\xff\x00\x16\r\n\r\n", "POST /metrics HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2147483648\r\n\r\n"} {
			send(text)
		}
	}
	for request, want := range map[string]string{
		"GET /metrics HTTP/1.0": "200", "GET /health/ready HTTP/1.0": "503", "GET /health/live HTTP/1.0": "200", "GET /debug/pprof/ HTTP/1.0": "404",
		"PUT /metrics HTTP/1.0": "405", "GET /metrics HTTP/1.0\r\nHost: rebound.example": "403",
	} {
		if answer, err := io.ReadAll(send(request + "\r\n\r\n")); !strings.HasPrefix(string(answer), "HTTP/1.0 "+want) {
			t.Errorf("%s: %v %.200s", request, err, answer)
		}
	}
}

func TestProblemsAreCountedByKindSeverityAndTopology(t *testing.T) {
	t.Parallel()
	stalled := calls.Problem{Kind: calls.ProblemStalled, Severity: calls.Warning, Name: "words"}
	f := nimbus.MetricsSnapshot{Problems: func(context.Context) ([]calls.Problem, error) { return []calls.Problem{stalled, stalled}, nil }}
	_, text := ask(t, nil, "/metrics", "", func(ctx context.Context, out *scrape) {
		if err := addProblems(ctx, out, f); err != nil {
			t.Error(err)
		}
	})
	if want := `gust_problems{kind="stalled",severity="warning",topology="words"} 2`; !strings.Contains(text, want) {
		t.Errorf("want %s in:\n%s", want, text)
	}
}

func TestASilentBoltHasNoCapacity(t *testing.T) {
	t.Parallel()
	var counted tally
	for _, reported := range []*stats.Counts{counts(t, 100, 1), nil} {
		now := &stats.Topology{Executors: []stats.Executor{{Component: "c", Worker: &stats.Worker{Uptime: 10}, Counts: reported}}}
		if c := counted.take(now, maxComponents)["c"]; !c.bolt || c.measured != (reported != nil) {
			t.Errorf("with statistics: %t: %+v", reported != nil, c)
		}
	}
}

func TestTheBuildInfoHasTheVersionOfARelease(t *testing.T) {
	t.Parallel()
	s := New(Config{Version: "9.8.7"}, zap.NewNop())
	s.add(daemon{name: "test", collect: func(context.Context, *scrape) {}})
	w := httptest.NewRecorder()
	s.route(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/metrics", nil))
	if !strings.Contains(w.Body.String(), `version="9.8.7"`) {
		t.Errorf("got %.400s", w.Body)
	}
}
