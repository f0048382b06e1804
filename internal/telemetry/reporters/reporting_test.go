// SPDX-License-Identifier: Apache-2.0

// This file tests the three formats, with ordinary and hostile names, and Graphite servers that misbehave.

package reporters

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gust-stream/gust/internal/telemetry/histogram"
	"github.com/gust-stream/gust/internal/telemetry/reporters/spec"
	"github.com/gust-stream/gust/internal/testbed"
)

func noon() time.Time { return time.Date(2026, 3, 4, 12, 0, 0, 0, time.UTC) }

// reporterOf returns a reporter of fixed metrics that started ten seconds before noon.
func reporterOf(settings spec.Reporter, console io.Writer, metrics ...Metric) *Reporter {
	settings.RateUnit, settings.DurationUnit = time.Second, time.Millisecond
	r := New(settings, func(time.Time) []Metric { return metrics }, Env{Console: console, Log: zap.NewNop()})
	r.started, r.timeout = noon().Add(-10*time.Second), 2*time.Minute
	return r
}

func oneOfEach() []Metric {
	var h histogram.Histogram
	h.Observe(15 * time.Millisecond)
	h.Observe(20 * time.Millisecond)
	return []Metric{
		{Name: "t", Kind: Timer, Times: new(h.Snapshot())},
		{Name: "m", Kind: Meter, Count: 5},
		{Name: "c", Kind: Counter, Count: 7},
		{Name: "g.i", Value: int32(3)},
		{Name: "g.f", Value: float32(0.1)},
	}
}

func hostile() (metrics []Metric) {
	long := strings.Repeat("é", 200)
	for _, name := range []string{"../../out", "/etc/x", "..", "a\nforged 1 1\r\nb", "x\u2028y\u0085z\x00\x1b[2J", "\xff", long + "1", long + "2"} {
		metrics = append(metrics, Metric{Name: name, Kind: Counter, Count: 1})
	}
	return metrics
}

func TestConsole(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	testbed.Must(t, reporterOf(spec.Reporter{Kind: spec.Console}, &out, oneOfEach()...).report(t.Context(), noon()))
	want := `3/4/26, 12:00:00 PM ============================================================

-- Gauges ----------------------------------------------------------------------
g.f
             value = 0.1
g.i
             value = 3

-- Counters --------------------------------------------------------------------
c
             count = 7

-- Meters ----------------------------------------------------------------------
m
             count = 5
         mean rate = 0.50 events/second
     1-minute rate = 0.50 events/second
     5-minute rate = 0.50 events/second
    15-minute rate = 0.50 events/second

-- Timers ----------------------------------------------------------------------
t
             count = 2
         mean rate = 0.20 calls/second
     1-minute rate = 0.20 calls/second
     5-minute rate = 0.20 calls/second
    15-minute rate = 0.20 calls/second
               min = 10.00 milliseconds
               max = 25.00 milliseconds
              mean = 17.50 milliseconds
            stddev = 4.33 milliseconds
            median = 17.50 milliseconds
              75% <= 21.25 milliseconds
              95% <= 24.25 milliseconds
              98% <= 24.70 milliseconds
              99% <= 24.85 milliseconds
            99.9% <= 24.98 milliseconds


`
	if diff := cmp.Diff(want, out.String()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}

	out.Reset()
	testbed.Must(t, reporterOf(spec.Reporter{Kind: spec.Console}, &out, hostile()...).report(t.Context(), noon()))
	if text := out.String(); strings.Count(text, "\n") != 5+2*len(hostile()) || strings.ContainsAny(text, "\r\x1b\x00\u2028\u0085") {
		t.Errorf("hostile names give %q", text)
	}

	out.Reset()
	settings := spec.Reporter{Kind: spec.Console, Dimensions: true, Filter: regexp.MustCompile("^short$")}
	testbed.Must(t, reporterOf(settings, &out, Metric{Name: "long", Short: "short", Value: 1, Of: Dimensions{Component: "a\nb", Task: 2}}).report(t.Context(), noon()))
	if text := out.String(); !strings.Contains(text, "componentId : a-b\n") || !strings.Contains(text, "\nshort\n") {
		t.Errorf("with dimensions: %s", text)
	}
}

func TestCSV(t *testing.T) {
	t.Parallel()
	r := reporterOf(spec.Reporter{Kind: spec.CSV, Dir: filepath.Join(t.TempDir(), "new")}, nil, oneOfEach()...)
	testbed.Must(t, r.report(t.Context(), noon()), r.report(t.Context(), noon().Add(time.Minute)))
	for name, want := range map[string]string{
		"g.f": "t,value\n1772625600,0.1\n1772625660,0.1\n",
		"c":   "t,count\n1772625600,7\n1772625660,7\n",
		"m": "t,count,mean_rate,m1_rate,m5_rate,m15_rate,rate_unit\n1772625600,5,0.500000,0.500000,0.500000,0.500000,events/second\n" +
			"1772625660,5,0.071429,0.183940,0.409365,0.467753,events/second\n",
		"t": "t,count,max,mean,min,stddev,p50,p75,p95,p98,p99,p999,mean_rate,m1_rate,m5_rate,m15_rate,rate_unit,duration_unit\n" +
			"1772625600,2,25.000000,17.500000,10.000000,",
	} {
		if text, err := os.ReadFile(filepath.Join(r.Dir, name+".csv")); !strings.HasPrefix(string(text), want) {
			t.Errorf("%s: %v\n%s", name, err, text)
		}
	}
}

func TestCSVStaysInItsDirectory(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	dir, outside := filepath.Join(root, "a", "b"), filepath.Join(root, "outside")
	testbed.Must(t, os.MkdirAll(dir, 0o755), os.WriteFile(outside, nil, 0o600), os.Symlink(outside, filepath.Join(dir, "link.csv")),
		syscall.Mkfifo(filepath.Join(dir, "pipe.csv"), 0o600))
	metrics := append(hostile(), Metric{Name: "link", Value: 1}, Metric{Name: "pipe", Value: 1})
	if err := reporterOf(spec.Reporter{Kind: spec.CSV, Dir: dir}, nil, metrics...).report(t.Context(), noon()); err == nil {
		t.Error("writing through a link is no error")
	}
	for path, want := range map[string]int{root: 2, filepath.Dir(dir): 1, dir: len(metrics)} {
		if entries, err := os.ReadDir(path); len(entries) != want {
			t.Errorf("%s has %v, %v", path, entries, err)
		}
	}
	if text, err := os.ReadFile(outside); err != nil || len(text) > 0 {
		t.Errorf("the target of the link has %q, %v", text, err)
	}
}

func listen(t *testing.T, port int) (net.Listener, spec.Reporter) {
	t.Helper()
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port})
	testbed.Must(t, err)
	t.Cleanup(func() { _ = l.Close() })
	return l, spec.Reporter{Kind: spec.Graphite, Host: "127.0.0.1", Port: port}
}

func receive(t *testing.T, l net.Listener) string {
	t.Helper()
	conn, err := l.Accept()
	testbed.Must(t, err)
	text, err := io.ReadAll(conn)
	testbed.Must(t, err, conn.Close())
	return string(text)
}

func TestGraphite(t *testing.T) {
	t.Parallel()
	l, settings := listen(t, testbed.Port(t))
	testbed.Must(t, reporterOf(settings, nil, hostile()...).report(t.Context(), noon()))
	text := receive(t, l)
	if strings.Count(text, "\n") != len(hostile()) || len(strings.Fields(text)) != 3*len(hostile()) || !strings.Contains(text, "\na-forged-1-1-b.count 1 ") {
		t.Errorf("hostile names give %q", text)
	}

	settings.Prefix, settings.Filter = "p", regexp.MustCompile("^[^t]")
	metrics := append(oneOfEach(), Metric{Name: "nan", Value: math.NaN()}, Metric{Name: "own", Path: "host", Value: int64(1)})
	testbed.Must(t, reporterOf(settings, nil, metrics...).report(t.Context(), noon()))
	want := "p.g.f 0.10\np.g.i 3\np.host.own 1\np.c.count 7\np.m.count 5\np.m.mean_rate 0.50\np.m.m1_rate 0.50\np.m.m5_rate 0.50\np.m.m15_rate 0.50\n"
	if diff := cmp.Diff(strings.ReplaceAll(want, "\n", " 1772625600\n"), receive(t, l)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestGraphiteOverUDP(t *testing.T) {
	t.Parallel()
	port := testbed.Port(t)
	server, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port})
	testbed.Must(t, err)
	t.Cleanup(func() { _ = server.Close() })
	r := reporterOf(spec.Reporter{Kind: spec.Graphite, Host: "localhost", Port: port, UDP: true}, nil,
		Metric{Name: "a", Value: 1}, Metric{Name: strings.Repeat("b", 1<<17), Value: 2}, Metric{Name: "c", Value: 3})
	testbed.Must(t, r.report(t.Context(), noon()), server.SetDeadline(time.Now().Add(2*time.Minute)))
	for _, want := range []string{"a 1 1772625600\n", "c 3 1772625600\n"} {
		datagram := make([]byte, 100)
		if n, err := server.Read(datagram); string(datagram[:n]) != want {
			t.Errorf("got %q, %v, want %q", datagram[:n], err, want)
		}
	}
}

func TestGraphiteThatIsDownLosesOnlyThoseReports(t *testing.T) {
	t.Parallel()
	port := testbed.Port(t)
	r := reporterOf(spec.Reporter{Kind: spec.Graphite, Host: "127.0.0.1", Port: port}, nil, Metric{Name: "a", Value: 1})
	if err := r.report(t.Context(), noon()); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Fatal(err)
	}
	l, _ := listen(t, port)
	testbed.Must(t, r.report(t.Context(), noon().Add(time.Second)))
	if text := receive(t, l); text != "a 1 1772625601\n" {
		t.Errorf("got %q", text)
	}
}

func TestGraphiteThatNeverReads(t *testing.T) {
	t.Parallel()
	l, settings := listen(t, testbed.Port(t))
	settings.Period = time.Millisecond
	large := make([]Metric, 1024) // more than the buffers of both sockets hold
	name := strings.Repeat("x", 64<<10)
	for i := range large {
		large[i] = Metric{Name: name, Value: 1}
	}
	r := reporterOf(settings, nil)
	reads := 0
	r.source = func(time.Time) []Metric { reads++; return large }
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	ended := make(chan struct{})
	go func() { Run(ctx, r); close(ended) }()
	conn, err := l.Accept()
	testbed.Must(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	stop()
	<-ended
	if reads > 20 { // the report that is stuck, the last one, and ticks that were ready together with the end
		t.Errorf("the metrics were read %d times while one report was stuck", reads)
	}

	r.timeout = 50 * time.Millisecond
	err = r.report(t.Context(), noon())
	if timeout, ok := errors.AsType[net.Error](err); !ok || !timeout.Timeout() {
		t.Errorf("a report that nobody reads ends with %v", err)
	}
}

func TestPeriodAndLastReport(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		ctx, cancel := context.WithTimeout(t.Context(), 35*time.Second)
		defer cancel()
		Run(ctx, reporterOf(spec.Reporter{Kind: spec.Console, Period: 10 * time.Second}, &out, Metric{Name: "a", Value: 1}))
		if n := strings.Count(out.String(), "value = 1"); n != 4 {
			t.Errorf("%d reports in 35 s, want three and the last", n)
		}
	})
}

func TestSettingsWithoutEffectAreLogged(t *testing.T) {
	t.Parallel()
	const prefix = "org.apache.storm.metrics2.reporters."
	graphite := func(more map[string]any) map[string]any {
		entry := map[string]any{"class": prefix + "GraphiteStormReporter", "graphite.host": "127.0.0.1", "graphite.port": 2003}
		maps.Copy(entry, more)
		return entry
	}
	for want, entry := range map[string]map[string]any{
		"":                                  graphite(map[string]any{"graphite.transport": "TCP", "daemons": []any{"Nimbus", "ui", "worker"}, "filter": nil}),
		`graphite.transport is "pickle"`:    graphite(map[string]any{"graphite.transport": "pickle"}),
		`daemons lists ["nimbsu" "7"]`:      graphite(map[string]any{"daemons": []any{"nimbsu", "worker", 7}}),
		"filter has no class":               graphite(map[string]any{"filter": map[string]any{"expression": "a"}}),
		`["csv.log.dir" "report.peroid"]`:   graphite(map[string]any{"report.peroid": 60, "csv.log.dir": "d"}),
		"report.dimensions.enabled must be": {"class": prefix + "ConsoleStormReporter", "report.dimensions.enabled": "true"},
	} {
		settings, err := spec.Parse(entry)
		testbed.Must(t, err)
		core, logs := observer.New(zap.WarnLevel)
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		Run(ctx, New(settings, func(time.Time) []Metric { return nil }, Env{Log: zap.New(core)})) // Without metrics, it sends nothing.
		if all := logs.All(); len(all) != min(len(want), 1) || want != "" && !strings.Contains(fmt.Sprint(all[0].ContextMap()), want) {
			t.Errorf("%v logs %v, want %q", entry, all, want)
		}
	}
}

// failsOnce is a console that refuses the first report.
type failsOnce struct{ failed bool }

func (f *failsOnce) Write(text []byte) (int, error) {
	if !f.failed {
		f.failed = true
		return 0, syscall.ENOSPC
	}
	return len(text), nil
}

func TestASingleLostReportIsLogged(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		core, logs := observer.New(zap.WarnLevel)
		r := reporterOf(spec.Reporter{Kind: spec.Console, Period: 10 * time.Second}, &failsOnce{}, Metric{Name: "a", Value: 1})
		r.log = zap.New(core)
		ctx, cancel := context.WithTimeout(t.Context(), 35*time.Second)
		defer cancel()
		if Run(ctx, r); logs.Len() != 1 {
			t.Errorf("the warnings are %v", logs.All())
		}
	})
}
