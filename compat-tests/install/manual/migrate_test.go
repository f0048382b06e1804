// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file follows docs/start/migrate-from-storm.md.

package manual

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/compat-tests/internal/ledger"
	"github.com/gust-stream/gust/internal/testbed"
)

// The trial runs beside a stock Nimbus and a stock supervisor, on their hosts and their ensemble, and from their read-only installation.
func TestMigrationPage(t *testing.T) {
	l, p := newLab(t, "zk1", "zk2", "zk3", "nimbus-host", "worker1"), readPage(t, "docs/start/migrate-from-storm.md")
	l.startEnsemble()
	stock := testbed.Need(t, testbed.Stock)
	conf := filepath.Join(t.TempDir(), "storm.yaml")
	testbed.Must(t, os.WriteFile(conf, []byte("storm.zookeeper.servers:\n  - zk1\n  - zk2\n  - zk3\nnimbus.seeds: [nimbus-host]\n"+
		"storm.local.dir: /home/ada/old\nstorm.log.dir: /home/ada/old\nstorm.metricstore.rocksdb.location: /home/ada/rocks\nsupervisor.slots.ports:\n  - 6700"), 0o644))
	boot := func(name, class string) *host {
		h := l.boot(name, stock+":/opt/apache-storm:ro", conf+":/opt/apache-storm/conf/storm.yaml:ro")
		h.installPackage()
		h.daemon("java -Xmx256m -XX:TieredStopAtLevel=1 -Dstorm.home=/opt/apache-storm -Dstorm.log.dir=$HOME/old " +
			"-cp '/opt/apache-storm/lib/*:/opt/apache-storm/conf' org.apache.storm.daemon." + class)
		return h
	}
	nimbus, worker := boot("nimbus-host", "nimbus.Nimbus"), boot("worker1", "supervisor.Supervisor")
	const oldCluster = "storm list --config /opt/apache-storm/conf/storm.yaml"
	nimbus.awaitOutput(oldCluster, "No topologies")

	// Doctor finds the supervisor, which no configuration names. The hosts see the file change, and Storm's daemons run on.
	nimbus.awaitOutput("STORM_HOME=/opt/apache-storm gust doctor --trusted-networks 2>&1 || true", l.network.Hosts["worker1"]+`"`)
	refusal := nimbus.run("! STORM_HOME=/opt/apache-storm gust doctor --trusted-networks 2>&1")
	line := regexp.MustCompile(`gust.trusted.networks: \[.*\]`).FindString(refusal)
	testbed.Must(t, os.WriteFile(conf, fmt.Appendf(read(t, conf), "\n%s\n", line), 0o644))

	doctor, trial := p.take("gust doctor"), p.take("gust-trial")
	for _, h := range []*host{nimbus, worker} {
		expect(t, h.run(doctor), "works")
		h.run(trial)
	}
	worker.daemon(p.take("gust supervisor"))
	nimbus.daemon(p.take("gust nimbus"))
	nimbus.awaitOutput("gust top --json", `"supervisors": 1`)
	nimbus.run(p.take("storm jar"))
	worker.awaitOutput("cat ~/gust-trial/logs/workers-artifacts/words-*/1670?/worker.log", "words acked")
	expect(t, worker.run("pgrep -a java"), `/opt/apache-storm/lib-worker`)
	expect(t, nimbus.run(oldCluster), "No topologies")
	expect(t, nimbus.run(p.take("storm kill")), "count")
	nimbus.awaitOutput("gust top --json", `"used_slots": 0`)

	// A topology of a Java spout, a shell bolt and a Java bolt gets the workers that it asks for. With two, the shell bolt runs on a Go worker.
	jar := testbed.Need(t, harness.Jar)
	nimbus.write("words.jar", read(t, jar))
	for _, workers := range []string{"1", "2"} {
		name := "words" + workers
		nimbus.run("storm jar words.jar org.gust.compat.PythonWordCount " + name + " " + name + " topology.workers=" + workers)
		worker.await("all sentences of "+name+" to be counted", func() bool {
			book, err := ledger.Read(worker.path(name))
			return err == nil && ledger.Distinct(book.Verb("sentences", "acked"), 0) == 300
		})
		expect(t, nimbus.run("gust top --json"), `"used_slots": `+workers)
		nimbus.run("storm kill " + name + " -w 0")
		nimbus.awaitOutput("gust top --json", `"used_slots": 0`)
	}
}
