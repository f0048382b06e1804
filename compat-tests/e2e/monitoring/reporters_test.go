// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs one topology on a Java worker and on a Go worker, and compares what both send to one Graphite listener.

package monitoring

import (
	"bufio"
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/monitor"
)

// reportedChild is a spout that emits numbers, or a bolt that passes them on and fails every other one.
const reportedChild = `
import json, os, sys, time
def read():
    text = ""
    while (line := sys.stdin.readline()) != "end\n":
        if not line:
            sys.exit()
        text += line
    return json.loads(text)
def send(**message):
    print(json.dumps(message) + "\nend", flush=True)
open(os.path.join(read()["pidDir"], str(os.getpid())), "w").close()
send(pid=os.getpid())
n = 0
while True:
    message = read()
    if sys.argv[1] == "spout":
        if message["command"] == "next":
            n += 1
            time.sleep(0.02)
            send(command="emit", id=str(n), tuple=[n], need_task_ids=False)
        send(command="sync")
    elif message["stream"] == "__heartbeat":
        send(command="sync")
    else:
        send(command="emit", tuple=message["tuple"], need_task_ids=False)
        send(command="fail" if message["tuple"][0] % 2 else "ack", id=message["id"])
`

const reportedTopology = `
config: {topology.workers: 1, topology.max.spout.pending: 10, topology.stats.sample.rate: 1.0}
spouts: [{id: the.numbers, command: python3 child.py spout, fields: [n]}]
bolts: [{id: odd one, command: python3 child.py bolt, fields: [n], parallelism: 2, inputs: [{from: the.numbers}]}]
`

// carbon is a Graphite listener. It keeps the last value of each name.
type carbon struct {
	mu     sync.Mutex
	values map[string]string
}

func listenAsCarbon(t *testing.T, port int) *carbon {
	t.Helper()
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port})
	testbed.Must(t, err)
	c := &carbon{values: map[string]string{}}
	var reading sync.WaitGroup
	t.Cleanup(func() { _ = l.Close(); reading.Wait() })
	reading.Go(func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			for lines := bufio.NewScanner(conn); lines.Scan(); {
				if fields := strings.Fields(lines.Text()); len(fields) == 3 {
					c.mu.Lock()
					c.values[fields[0]] = fields[1]
					c.mu.Unlock()
				}
			}
			_ = conn.Close()
		}
	})
	return c
}

// of returns the names that a topology's worker has sent, without the id and the port, each with the form of its value.
func (c *carbon) of(id string) map[string]bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	names, port := map[string]bool{}, regexp.MustCompile(`\.\d{4,5}-`)
	for name, value := range c.values {
		if strings.Contains(name, "."+id+".") {
			form := " integer"
			if regexp.MustCompile(`\.\d\d$`).MatchString(value) {
				form = " decimal"
			}
			names[port.ReplaceAllString(strings.Replace(name, id, "ID", 1), ".PORT-")+form] = true
		}
	}
	return names
}

func (c *carbon) has(pattern string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	re := regexp.MustCompile(pattern)
	for name, value := range c.values {
		if re.MatchString(name + " " + value) {
			return true
		}
	}
	return false
}

// missing returns the names that only the first set has, except those that match a pattern.
func missing(have, other map[string]bool, except string) []string {
	re := regexp.MustCompile(except)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(have)), func(name string) bool { return other[name] || re.MatchString(name) })
}

func TestReportersOfBothEngines(t *testing.T) {
	ctx, dir, port := t.Context(), t.TempDir(), testbed.Port(t)
	graphite := listenAsCarbon(t, port)
	s := gustcluster.Prepare(t, gustcluster.Options{Dir: t.TempDir(), Dev: true, Slots: 2, More: []string{
		gustcluster.StormWorkers, "gust.worker.cds.enabled: false", fmt.Sprintf(
			"storm.metrics.reporters: [{class: org.apache.storm.metrics2.reporters.GraphiteStormReporter, daemons: [nimbus, supervisor, worker], "+
				"report.period: 1, report.period.units: SECONDS, graphite.host: localhost, graphite.port: %d}]", port,
		),
	}})
	gust, err := testbed.Binary()
	testbed.Must(t, err, s.Start(ctx), os.Mkdir(filepath.Join(dir, "resources"), 0o755),
		os.WriteFile(filepath.Join(dir, "resources", "child.py"), []byte(reportedChild), 0o600),
		os.WriteFile(filepath.Join(dir, "t.yaml"), []byte(reportedTopology), 0o600))
	ids := map[string]string{}
	for _, engine := range []string{"java", "auto"} {
		submit := exec.CommandContext(ctx, gust, "submit", filepath.Join(dir, "t.yaml"), "--name", engine, "-c", "gust.topology.worker.engine="+engine,
			"-c", fmt.Sprint("nimbus.thrift.port=", s.NimbusPort))
		if out, err := submit.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		ids[engine], err = s.TopologyID(ctx, engine)
		testbed.Must(t, err)
	}

	// docs/operate/monitoring.md lists the same differences.
	const (
		onlyJava = `\.__system\..*-(CGroup|GC\.|memory\.|threads\.|doHeartbeat-calls|receive-queue-|worker-transfer-queue-|__)`
		onlyGo   = `^storm\.topology\..*\.__system\.-1\.PORT-GC\.Go\.`
	)
	var lacks, adds []string
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the Go worker lacks\n%s\nand adds\n%s", strings.Join(lacks, "\n"), strings.Join(adds, "\n"))
		}
	})
	poll().Until(t, "both workers to send the same names", func() bool {
		java, golang := graphite.of(ids["java"]), graphite.of(ids["auto"])
		lacks, adds = missing(java, golang, onlyJava), missing(golang, java, onlyGo)
		return len(lacks)+len(adds) == 0 && graphite.has(`\.auto-.*GC\.Go\.count`) &&
			graphite.has(`\.java-.*the_numbers.*__ack-count-default\.count [1-9]\d`) && graphite.has(`\.java-.*the_numbers.*__fail-count-default\.count [1-9]\d`)
	})
	poll().Until(t, "the metrics of the daemons", func() bool {
		return graphite.has(`^storm\.daemon\.[^.]+\.nimbus\.nimbus:num-submitTopologyWithOpts-calls\.count 2$`) &&
			graphite.has(`\.nimbus\.summary\.cluster:num-topologies 2$`) && graphite.has(`\.supervisor\.supervisor:num-slots-used-gauge 2$`)
	})
	for engine, id := range ids {
		poll().Until(t, "the usage of the worker on "+engine+" and its three children", func() bool {
			var usages monitor.Usages
			_, text := get(t, fmt.Sprintf("http://127.0.0.1:%d/api/v1/topology/%s/usage", s.UIPort, id))
			testbed.Must(t, json.Unmarshal([]byte(text), &usages))
			return len(usages.Workers) == 1 && usages.Workers[0].Processes >= 4 && usages.Workers[0].CPU > 0 && usages.Workers[0].Memory > 20<<20
		})
	}
}
