// SPDX-License-Identifier: Apache-2.0

// This file scrapes live daemons: all in one process with a topology over two sites, and each alone while those that it needs come and go.

package monitoring

import (
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/testbed"
)

// poll has the settings of this package's waits.
func poll() testbed.Poll { return testbed.Poll{Limit: 2 * time.Minute, Every: 200 * time.Millisecond} }

// start runs gust; ports are by conf key.
func start(t *testing.T, dir string, ports map[string]int, args ...string) *testbed.Process {
	t.Helper()
	gust := testbed.Gust(t)
	for key, port := range ports {
		args = append(args, "-c", fmt.Sprint(key, "=", port))
	}
	p, err := testbed.Start(testbed.Command{Name: args[0], Log: filepath.Join(t.TempDir(), "log"), Dir: dir, Argv: append([]string{gust}, args...)})
	testbed.Must(t, err)
	t.Cleanup(func() {
		if p.Stop(); t.Failed() {
			t.Log(testbed.Tail(p.Log))
		}
	})
	return p
}

// served waits until a process has named n addresses of metrics in its log.
func served(t *testing.T, p *testbed.Process, pattern string, n int) (urls []string) {
	t.Helper()
	poll().Until(t, "the address of metrics", func() bool {
		testbed.Must(t, p.Ended())
		urls = nil
		for _, found := range regexp.MustCompile(pattern+`(http://127\.0\.0\.1:\d+)`).FindAllStringSubmatch(p.Output(), -1) {
			urls = append(urls, found[1])
		}
		return len(urls) == n
	})
	return urls
}

func get(t *testing.T, url string) (int, string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	testbed.Must(t, err)
	answer, err := http.DefaultClient.Do(request)
	testbed.Must(t, err)
	body, err := io.ReadAll(answer.Body)
	testbed.Must(t, err, answer.Body.Close())
	return answer.StatusCode, string(body)
}

// value is that of the first series that a pattern matches; -1 if there is none.
func value(text, series string) float64 {
	found := regexp.MustCompile(`(?m)^` + series + `.* (\S+)$`).FindStringSubmatch(text)
	if found == nil {
		return -1
	}
	v, _ := strconv.ParseFloat(found[1], 64) // promtool looks at the form
	return v
}

func TestTwoSites(t *testing.T) {
	t.Parallel()
	testbed.JVMs(t, 1) // It stands for the load of a cluster without Java.
	dir, program := t.TempDir(), filepath.Join(t.TempDir(), "counting")
	harness.Build(t, program, "../goworker/counting")
	ports := map[string]int{}
	for _, key := range []string{"nimbus.thrift.port", "storm.zookeeper.port", "supervisor.thrift.port", "gust.federation.port"} {
		ports[key] = testbed.SitesPort(t, 2)
	}
	slot, border := testbed.SitesPort(t, 2), testbed.SitesPort(t, 2)
	dev := start(t, dir, ports, "dev", "--dir", dir, "--sites", "2", "-c", "executor.metrics.frequency.secs=1",
		"-c", fmt.Sprintf("supervisor.slots.ports=[%d]", slot), "-c", fmt.Sprintf("gust.gateway.ports=[%d, %d]", border, border))
	urls := served(t, dev, "gust ready.* metrics ", 2)
	// A request that waits gives its DRPC function series of its own.
	caller, err := net.Dial("tcp", strings.TrimPrefix(served(t, dev, "gust ready.* DRPC ", 2)[0], "http://"))
	testbed.Must(t, err)
	defer func() { _ = caller.Close() }()
	_, err = io.WriteString(caller, "GET /drpc/f HTTP/1.1\r\nHost: localhost\r\n\r\n")
	testbed.Must(t, err)
	var text string
	scraped := func(what string, holds func() bool) {
		t.Helper()
		poll().Until(t, what, func() bool {
			_, eu := get(t, urls[0]+"/metrics")
			_, us := get(t, urls[1]+"/metrics")
			text = eu + us
			return holds()
		})
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(strings.Join(regexp.MustCompile(`(?m)^gust_.*`).FindAllString(text, -1), "\n"))
		}
	})
	scraped("the link", func() bool { return value(text, `gust_peer_up{peer="us",site="eu"}`) == 1 })
	scraped("the gateway's role", func() bool { return value(text, `gust_gateway_active{site="eu"}`) == 1 })
	gust := testbed.Gust(t)
	notes := t.TempDir()
	submit := exec.CommandContext(t.Context(), gust, "submit", program, "-c", "test.out="+notes, "-c", "topology.tick.tuple.freq.secs=1",
		"-c", `gust.topology.sites={"*": "eu", "linked": "us"}`, "-c", `gust.shed={"numbers": "oldest"}`, "-c", "topology.stats.sample.rate=1.0")
	submit.Env = append(os.Environ(), "STORM_CONF_DIR="+filepath.Join(dir, "eu", "conf"))
	if out, err := submit.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	const executed = `gust_bolt_executed_tuples_total{component="linked",site="us",topology="counting"}`
	scraped("tuples in both sites", func() bool {
		return value(text, executed) >= 500 && !slices.ContainsFunc([]string{
			`gust_spout_acked_tuples_total{component="numbers",site="eu",topology="counting"}`,
			`gust_border_sent_tuples_total{peer="us",site="eu",topology="counting"}`,
			`gust_border_received_tuples_total{peer="eu",site="us",topology="counting"}`,
			`gust_state_entries{component="linked",site="us",topology="counting"}`,
			`gust_state_incomplete_tasks{component="linked",site="us",topology="counting"}`, // one supervisor is too few for a copy
			`gust_problems{kind="state-no-copy",severity="\w+",site="us",topology="counting"}`,
			`gust_drpc_queued_requests{function="f",site="eu"}`,
			`gust_supervisor_slots{site="us",state="RUNNING"}`,
			`gust_nimbus_call_duration_seconds_count{method="sendSupervisorWorkerHeartbeats",site="eu"}`,
			`gust_nimbus_scheduling_duration_seconds_sum{site="eu"}`,
			`gust_state_commit_duration_seconds_count{site="us"}`,
		}, func(series string) bool { return value(text, series) <= 0 })
	})
	t.Run("EveryNameIsExported", func(t *testing.T) { everyNameIsExported(t, text) })
	for _, url := range urls {
		_, one := get(t, url+"/metrics")
		promtool(t, one, "check", "metrics")
		if status, body := get(t, url+"/health/ready"); status != http.StatusOK {
			t.Error(body)
		}
	}

	// The counter goes on where the killed worker has left it, though its successor counts from zero.
	var pid int
	poll().Until(t, "the bolt's note of its worker", func() bool {
		noted, _ := os.ReadFile(filepath.Join(notes, "linked")) // it comes with the first tick
		_, err := fmt.Sscan(string(noted), &pid)
		return err == nil
	})
	before := value(text, executed)
	last := before
	testbed.Must(t, syscall.Kill(pid, syscall.SIGKILL))
	scraped("the next worker's tuples", func() bool {
		now := value(text, executed)
		if now < last {
			t.Fatalf("the counter fell from %v to %v", last, now)
		}
		last = now
		return now > before+1000 && value(text, `gust_supervisor_worker_relaunches_total{site="us"}`) == 1
	})
}

// everyNameIsExported holds the page of metrics, the dashboards and the alerts against an answer.
func everyNameIsExported(t *testing.T, text string) {
	t.Helper()
	page := string(read(t, "../reference/metrics.md"))
	metric := regexp.MustCompile(`\b(?:gust|go|process)_\w+`)
	for _, query := range slices.AppendSeq(queries(t), maps.Values(alerts(t))) {
		names := metric.FindAllString(query, -1)
		if len(names) == 0 && !strings.HasPrefix(query, "up{") {
			t.Errorf("%s names no metric", query)
		}
		for _, name := range names {
			// This cluster runs no dataflow, so the page stands in for its metrics.
			listed := strings.HasPrefix(name, "gust_dataflow_") && strings.Contains(page, "| `"+name+"` |")
			if !listed && value(text, name+`\b`) < 0 {
				t.Errorf("%s is not exported: %s", name, query)
			}
		}
	}
	for _, row := range regexp.MustCompile("(?m)^\\| `(gust_\\w+)` \\| (.*?) \\|").FindAllStringSubmatch(page, -1) {
		if strings.HasPrefix(row[1], "gust_dataflow_") {
			continue // this cluster runs no dataflow; TestDataflowTutorial in ../../install/manual checks these
		}
		if slices.Contains([]string{"gust_bolt_late_tuples_total", "gust_border_window_silence_seconds"}, row[1]) {
			continue // They exist only for an event-time window that has late tuples or waits, which this cluster lacks.
		}
		labels := append(strings.Fields(strings.ReplaceAll(row[2], ",", "")), "site")
		slices.Sort(labels)
		if value(text, row[1]+`(?:_count)?{`+strings.Join(labels, `="[^"]+",`)+`="[^"]+"}`) < 0 {
			t.Errorf("%s is not exported with the labels %v", row[1], labels)
		}
	}
}

func TestEachDaemonSaysWhatItLacks(t *testing.T) {
	t.Parallel()
	dir, local := t.TempDir(), t.TempDir()
	testbed.SmallDisk(t, local, "24m")
	ports := map[string]int{"gust.gateway.states.port": 0}
	for _, key := range []string{"nimbus.thrift.port", "storm.zookeeper.port", "supervisor.thrift.port", "gust.federation.port", "ui.port", "logviewer.port"} {
		ports[key] = testbed.Port(t)
	}
	testbed.Must(t, sites.NewIdentity(dir, "eu"))
	certificate, key := sites.Files(dir, "eu")
	urls := map[string]string{}
	daemon := func(name, daemon string, args ...string) *testbed.Process {
		p := start(t, dir, ports, append([]string{
			daemon, "--bind", "127.0.0.1", "-c", "storm.local.dir=" + local, "-c", "storm.log.dir=" + local, "-c", "storm.local.hostname=localhost",
			"-c", "gust.site.name=eu", "-c", "gust.site.certificate=" + certificate, "-c", "gust.site.key=" + key,
		}, args...)...)
		urls[name] = served(t, p, "metrics and health are served.*", 1)[0]
		return p
	}
	says := func(want string, names ...string) {
		t.Helper()
		for _, name := range names {
			poll().Until(t, name+" says "+want, func() bool {
				status, body := get(t, urls[name]+"/health/ready")
				return strings.Contains(body, want) && (status == http.StatusOK) == (want == `"ready"`)
			})
			if status, body := get(t, urls[name]+"/health/live"); status != http.StatusOK {
				t.Errorf("%s is not live: %s", name, body)
			}
		}
	}
	all := []string{"supervisor", "gateway", "ui", "logviewer"}
	for _, name := range all {
		daemon(name, name)
	}
	says("waits for the cluster state", "supervisor", "gateway")
	zookeeper := daemon("zookeeper", "zookeeper")
	says("no Nimbus", "supervisor", "ui")
	daemon("nimbus", "nimbus")
	all = append(all, "zookeeper", "nimbus")
	says(`"ready"`, all...)
	for _, name := range all {
		if _, text := get(t, urls[name]+"/metrics"); value(text, `gust_build_info{daemon="`+name+`"`) != 1 {
			t.Errorf("%s:\n%s", name, text)
		}
	}
	ports["nimbus.thrift.port"] = testbed.Port(t) // the default port of its metrics is taken, too
	daemon("standby", "nimbus", "-c", "storm.local.dir="+t.TempDir())
	says(`"ready"`, "standby")
	if _, body := get(t, urls["standby"]+"/health/ready"); !strings.Contains(body, "not leading") {
		t.Errorf("the standby says %s", body)
	}
	filler := testbed.Fill(t, local)
	says("disk full", "zookeeper", "nimbus", "supervisor", "gateway")
	says(`"ready"`, "logviewer")
	testbed.Must(t, os.Remove(filler))
	zookeeper.Kill()
	says("no cluster state", "nimbus", "supervisor", "gateway")
}

func TestADaemonRunsWithoutItsDefaultPortOfMetrics(t *testing.T) {
	t.Parallel()
	testbed.NeedRoot(t, "to make a network namespace")
	gust := testbed.Gust(t)
	// A new network namespace lacks 127.0.0.1. It gets another address, since a kernel without any lets everything be bound.
	for want, more := range map[string][]string{"logs are served": nil, "gust: open gust.metrics.logviewer.port": {"-c", "gust.metrics.logviewer.port=9000"}} {
		dir := t.TempDir()
		p, err := testbed.Start(testbed.Command{Name: "logviewer", Log: filepath.Join(dir, "log"), Dir: dir, Argv: append([]string{
			"unshare", "--net", "sh", "-c", `ip address add 192.0.2.1/32 dev lo && exec "$@"`, "sh",
			gust, "logviewer", "-c", "storm.log.dir=" + dir, "-c", "storm.local.dir=" + dir, "-c", "storm.local.hostname=localhost",
			"-c", "gust.trusted.networks=192.0.2.1",
		}, more...)})
		testbed.Must(t, err)
		t.Cleanup(p.Stop)
		poll().Until(t, want, func() bool { return p.Ended() != nil || strings.Contains(p.Output(), want) })
		if out := p.Output(); !strings.Contains(out, want) || strings.Contains(out, "metrics and health are not served") != (more == nil) {
			t.Error(out)
		}
	}
}
