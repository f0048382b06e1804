// SPDX-License-Identifier: Apache-2.0

package local

// This file tests the metrics reporters of a running topology.

import (
	"bufio"
	"context"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/multilang/component"
)

// awaitLines reads Graphite's lines from a listener until each pattern has matched one, or the listener is closed.
func awaitLines(t *testing.T, l net.Listener, patterns ...string) {
	t.Helper()
	valid := regexp.MustCompile(`^pre\.storm\.\S+ -?\d+(\.\d\d)? \d{10}$`)
	for len(patterns) > 0 {
		conn, err := l.Accept()
		if err != nil {
			t.Errorf("no line has matched %q", patterns)
			return
		}
		for lines := bufio.NewScanner(conn); lines.Scan(); {
			if !valid.MatchString(lines.Text()) {
				t.Errorf("Graphite got %q", lines.Text())
			}
			patterns = slices.DeleteFunc(patterns, func(p string) bool { return regexp.MustCompile(p).MatchString(lines.Text()) })
		}
		_ = conn.Close()
	}
}

func TestReporters(t *testing.T) {
	t.Parallel()
	const classes, bolt = "org.apache.storm.metrics2.reporters.", "../b c\nx"
	port, dir := testbed.Port(t), t.TempDir()
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port})
	if err != nil {
		t.Fatal(err)
	}
	graphite := func(port int) map[string]any {
		return map[string]any{
			"class": classes + "GraphiteStormReporter", "graphite.host": "127.0.0.1", "graphite.port": port, "graphite.prefixed.with": "pre",
			"report.period": 100, "report.period.units": "MILLISECONDS",
		}
	}
	filter := map[string]any{"class": "org.apache.storm.metrics2.filters.RegexFilter", "expression": "(?s).*-rows"}
	book := newLedger(500, func() {})
	top := component.NewTopology("told").Set(config.TopologyStatsSampleRate, 1.0).Set(config.StormMetricsReporters, []any{
		graphite(port),
		graphite(testbed.Port(t)), // it is down
		map[string]any{"class": classes + "CsvStormReporter", "csv.log.dir": dir, "filter": filter, "report.period": 3600},
		map[string]any{"class": classes + "ConsoleStormReporter", "filter": filter, "report.period": 3600},
		map[string]any{"class": classes + "JmxStormReporter"},
	})
	top.Spout("spout", func() component.Spout { return book }).Output("text", "n")
	top.Bolt(bolt, func() component.Bolt {
		return component.Basic(func(_ *component.Tuple, out *component.BasicOutput) error {
			out.Metric("rows", 2)
			return nil
		})
	}).From("spout").Shuffle()
	core, logs := observer.New(zap.InfoLevel)
	var listening sync.WaitGroup
	defer listening.Wait()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	context.AfterFunc(ctx, func() { _ = l.Close() })
	finish(t, top, func(done func()) {
		listening.Go(func() {
			defer done()
			const worker = `\.told-1-\d+\.localhost\.`
			awaitLines(t, l,
				`worker`+worker+`spout\.default\.\d\.0-__ack-count-default\.count 500 `,
				`worker`+worker+`__/b-c-x\.default\.\d\.0-__execute-count-spout:default\.count 500 `,
				`worker`+worker+`__acker\.\d\.0-receive-queue-capacity 32768 `,
				`topology`+worker+`__/b-c-x\.\d\.0-rows\.count 1000 `,
				`topology`+worker+`__system\.-1\.0-memory\.heap\.used [1-9]`)
		})
	}, Options{Log: zap.New(core)})

	// These two have made only the report at the end.
	files, err := filepath.Glob(filepath.Join(dir, "*"))
	if err != nil || len(files) != 1 {
		t.Fatalf("the CSV files are %q, %v", files, err)
	}
	if text, err := os.ReadFile(files[0]); !regexp.MustCompile(`^t,count\n\d+,1000\n$`).Match(text) {
		t.Errorf("%s has %q, %v", files[0], text, err)
	}
	for _, message := range []string{"count = 1000", "does not run on this Go worker"} {
		if n := logs.FilterMessageSnippet(message).Len(); n != 1 {
			t.Errorf("%q is logged %d times", message, n)
		}
	}
}
