// SPDX-License-Identifier: Apache-2.0

package pluginhost

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/zap/zaptest"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
)

// The tests of package nimbus run the real JVM. Here this binary stands in for it, so that it can break the protocol.
func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == "stand-in" {
		standIn(os.NewFile(3, "calls"), os.NewFile(4, "replies"))
		return
	}
	m.Run()
}

func standIn(calls io.Reader, replies io.Writer) {
	for {
		var length uint32
		var c call
		if binary.Read(calls, binary.BigEndian, &length) != nil || json.NewDecoder(io.LimitReader(calls, int64(length))).Decode(&c) != nil {
			return
		}
		switch c.Method {
		case "hang":
		case "exit":
			_, _ = os.Stderr.WriteString(strings.Repeat("long ", 500) + "\nout of\x1bmemory")
			os.Exit(3) //nolint:forbidigo // it stands in for a JVM that exits
		case "garbage":
			_, _ = replies.Write([]byte("Exception in thread"))
		case "stray":
			_, _ = replies.Write(framed(`{"id":999}`))
		case "throw":
			_, _ = replies.Write(framed(fmt.Sprintf(`{"id":%d,"error":"thrown"}`, c.ID)))
		default:
			_, _ = replies.Write(framed(fmt.Sprintf(`{"id":%d,"body":%d}`, c.ID, os.Getpid())))
		}
	}
}

// runHost runs a Host on the stand-in. It cannot be started while broken is true.
func runHost(t *testing.T, timeoutSecs int64, broken *atomic.Bool) (h *Host, reports chan error) {
	t.Helper()
	reports = make(chan error, 100)
	cfg := Config{Conf: config.Conf{config.GustPluginsTimeoutSecs: timeoutSecs}, Plugins: []Plugin{{Service: "a"}, {Service: "b"}}}
	h = New(cfg, zaptest.NewLogger(t), func(err error) { reports <- err })
	h.command = func(context.Context) ([]string, error) {
		if broken != nil && broken.Load() {
			return []string{"sh", "-c", "echo no such option; exit 1"}, nil
		}
		self, err := os.Executable()
		return []string{self, "stand-in"}, err
	}
	ended := make(chan error, 1)
	go func() { ended <- h.Run(t.Context()) }()
	select {
	case <-h.Started():
	case err := <-ended:
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := <-ended; !errors.Is(err, context.Canceled) {
			t.Errorf("Run returns %v", err)
		}
	})
	return h, reports
}

func pidOf(t *testing.T, h *Host) (pid int) {
	t.Helper()
	if err := h.Call(t.Context(), "a", "pid", nil, &pid); err != nil {
		t.Fatal(err)
	}
	return pid
}

func TestBrokenHostIsReplaced(t *testing.T) {
	t.Parallel()
	for method, want := range map[string]string{"exit": "exit status 3", "garbage": "a reply announces", "stray": "the number 999"} {
		t.Run(method, func(t *testing.T) {
			t.Parallel()
			h, reports := runHost(t, 60, nil)
			before := pidOf(t, h)
			if err := h.Call(t.Context(), "a", method, nil, nil); err == nil || !strings.Contains(err.Error(), want) || errors.Is(err, ErrUnavailable) {
				t.Errorf("the call returns %v", err)
			}
			if pidOf(t, h) == before {
				t.Error("the same process answers")
			}
			if down, up := <-reports, <-reports; down == nil || !strings.Contains(down.Error(), want) || up != nil {
				t.Errorf("the reports are %v and %v", down, up)
			}
		})
	}
}

func TestExitIsExplainedByTheLastOutput(t *testing.T) {
	t.Parallel()
	h, reports := runHost(t, 60, nil)
	for _, err := range []error{h.Call(t.Context(), "a", "exit", nil, nil), <-reports} {
		if text := fmt.Sprint(err); !strings.Contains(text, "(exit status 3); its last output was: long") || !strings.HasSuffix(text, "| out of memory") {
			t.Errorf("the error is %q", text)
		}
	}
}

func TestExceptionKeepsTheHost(t *testing.T) {
	t.Parallel()
	h, _ := runHost(t, 60, nil)
	before := pidOf(t, h)
	if thrown, ok := errors.AsType[*PluginError](h.Call(t.Context(), "a", "throw", nil, nil)); !ok || thrown.Text != "thrown" {
		t.Errorf("the call returns %v", thrown)
	}
	if pidOf(t, h) != before {
		t.Error("the host was replaced")
	}
}

func TestHungCallKillsTheHost(t *testing.T) {
	t.Parallel()
	h, reports := runHost(t, 1, nil)
	if err := h.Call(t.Context(), "a", "hang", nil, nil); err == nil || !strings.Contains(err.Error(), "the a did not answer within 1s") {
		t.Errorf("the call returns %v", err)
	}
	if down, up := <-reports, <-reports; down == nil || up != nil {
		t.Errorf("the reports are %v and %v", down, up)
	}
}

func TestServicesDoNotWaitForEachOther(t *testing.T) {
	t.Parallel()
	h, _ := runHost(t, 600, nil)
	go func() { _ = h.Call(t.Context(), "b", "hang", nil, nil) }()
	if err := testbed.Await(t.Context(), "b is busy", time.Millisecond, func() (bool, error) { return len(h.turns["b"]) == 1, nil }); err != nil {
		t.Fatal(err)
	}
	pidOf(t, h)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := h.Call(ctx, "b", "pid", nil, nil); !errors.Is(err, ErrUnavailable) {
		t.Errorf("a second call of the busy service returns %v", err)
	}
}

func TestFailedRestartIsExplainedAndRepeated(t *testing.T) {
	t.Parallel()
	var broken atomic.Bool
	h, reports := runHost(t, 600, &broken)
	broken.Store(true)
	_ = h.Call(t.Context(), "a", "exit", nil, nil)
	if err := h.Call(t.Context(), "a", "pid", nil, nil); !errors.Is(err, ErrUnavailable) || strings.Count(err.Error(), "no such option") != 1 {
		t.Errorf("the call returns %v", err)
	}
	broken.Store(false)
	for <-reports != nil { // It waits for the report of a successful start.
	}
	pidOf(t, h)
}

func TestCheckFindsMissingClasses(t *testing.T) {
	testbed.Long(t) // It needs the download of Storm's daemons.
	t.Parallel()
	testbed.NeedJava(t)
	home := testbed.Need(t, testbed.Stock)
	cfg := Config{Home: home, StormVersion: testbed.Version, Plugins: []Plugin{
		{Key: "present", Class: "org.apache.storm.scheduler.IsolationScheduler"}, {Key: "absent", Class: "example.Absent"},
	}}
	want := "absent names the class example.Absent, which is not in " + filepath.Join(home, "extlib-daemon") + " or on STORM_EXT_CLASSPATH_DAEMON"
	if err := cfg.Check(t.Context()); !errors.As(err, new(*NotInstalledError)) || err.Error() != want {
		t.Errorf("Check returns %v", err)
	}
	cfg.Home = t.TempDir()
	if err := cfg.Check(t.Context()); err == nil || !strings.Contains(err.Error(), "no storm-server JAR") {
		t.Errorf("for an empty home, Check returns %v", err)
	}
}
