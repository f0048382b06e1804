// SPDX-License-Identifier: Apache-2.0

//go:build soak

// This file compares the daemons' memory, goroutines and open files with their level in the warm-up.

package sick

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
)

// size is what a daemon holds. Its memory is the anonymous part, because the tables of keyed state grow with the jobs.
type size struct{ mebibytes, goroutines, files int }

func (s size) String() string {
	return fmt.Sprintf("%d MiB, %d goroutines and %d open files", s.mebibytes, s.goroutines, s.files)
}

// isNear reports whether no part of a size exceeds that of a level by more than a quarter and a small allowance.
func (s size) isNear(level size) bool {
	near := func(value, level, allowance int) bool { return value <= level+level/4+allowance }
	return near(s.mebibytes, level.mebibytes, 16) && near(s.goroutines, level.goroutines, 20) && near(s.files, level.files, 10)
}

func (w *ward) daemons() []string {
	return append([]string{gustcluster.ZooKeeper, gustcluster.Nimbus}, hosts()...)
}

// kindOf returns the kind of a daemon. The supervisors share a level, because their work moves among them.
func kindOf(daemon string) string {
	if daemon == gustcluster.ZooKeeper || daemon == gustcluster.Nimbus {
		return daemon
	}
	return gustcluster.Supervisor
}

func (w *ward) sizeOf(daemon string) size {
	host := "127.0.0.1"
	if kindOf(daemon) == gustcluster.Supervisor {
		host = w.network.Hosts[daemon]
	}
	url := "http://" + net.JoinHostPort(host, strconv.Itoa(w.metricsPorts[kindOf(daemon)])) + "/metrics"
	request, err := http.NewRequestWithContext(w.t.Context(), http.MethodGet, url, nil)
	w.must(err)
	response, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: patience}).Do(request)
	w.must(err)
	metrics, err := io.ReadAll(response.Body)
	w.must(err)
	w.must(response.Body.Close())
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", w.Daemon(daemon).PID()))
	w.must(err)
	value := func(text []byte, name string) (n int) {
		_, rest, _ := strings.Cut(string(text), "\n"+name)
		if _, err := fmt.Sscan(rest, &n); err != nil {
			w.t.Fatalf("%s of %s: %v", name, daemon, err)
		}
		return n
	}
	return size{mebibytes: value(status, "RssAnon:") >> 10, goroutines: value(metrics, "go_goroutines"), files: value(metrics, "process_open_fds")}
}

// raiseLevels makes the levels of the warm-up at least as high as the present sizes.
func (w *ward) raiseLevels() {
	for _, daemon := range w.daemons() {
		now := w.sizeOf(daemon)
		level := w.levels[kindOf(daemon)]
		w.levels[kindOf(daemon)] = size{max(level.mebibytes, now.mebibytes), max(level.goroutines, now.goroutines), max(level.files, now.files)}
	}
}

func (w *ward) checkSizes() {
	for _, daemon := range w.daemons() {
		now := w.sizeOf(daemon)
		level := w.levels[kindOf(daemon)]
		w.t.Logf("%s has %v; the warm-up had %v", daemon, now, level)
		if !now.isNear(level) {
			w.t.Errorf("%s has grown", daemon)
		}
	}
}
