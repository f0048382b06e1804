// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file tests the two releases of Storm in the packages: in an upgrade, on an older Java, and from the archive.

package manual

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

// These match the command line of a worker, after the path of its Java has been resolved.
const (
	onStorm3 = `java-25.*/storm/lib-common/`
	onStorm2 = `java-21.*/storm/releases/2\.8\.3/lib-worker/`
)

const useJava21 = "sudo update-alternatives --set java /usr/lib/jvm/java-21-openjdk-*/bin/java"

// expectWorkers expects that the hosts have workers, and that all of them match.
func expectWorkers(pattern string, hosts ...*host) {
	t := hosts[0].t
	t.Helper()
	var all string
	for _, h := range hosts {
		all += h.run(`for pid in $(` + findWorkers + `); do echo "$(sudo -u storm readlink /proc/$pid/exe) $(ps -ww -o args= $pid)"; done`)
	}
	expect(t, all, pattern)
	for worker := range strings.Lines(all) {
		expect(t, worker, pattern)
	}
}

// startSecured secures hosts on which gust is installed, and starts a cluster whose Nimbus and ZooKeeper are on the first.
func startSecured(desk *host, confDir string, names []string, nodes []*host) {
	desk.t.Helper()
	desk.run("gust secure init --hosts " + strings.Join(names, ",") + " --nimbus node1 --zookeeper node1 --admins ada\n" +
		"gust secure install gust-secure/users/ada\nexport STORM_CONF_DIR=~/.storm")
	for i, h := range nodes {
		h.write("storm.yaml", []byte("storm.zookeeper.servers: [node1]\nnimbus.seeds: [node1]\nstorm.local.dir: /var/lib/storm\n"+
			"storm.log.dir: /var/log/storm\ntopology.state.provider: io.github.guststream.state.KeyValueStateProvider\n"))
		outside(desk.t, "cp", "-a", desk.path("gust-secure/hosts/"+names[i]), h.dir)
		expect(desk.t, h.run("sudo cp storm.yaml "+confDir+"; sudo gust secure install "+names[i]), "host in "+confDir)
		h.run("sudo systemctl enable --now gust-supervisor")
	}
	nodes[0].run("sudo systemctl enable --now gust-zookeeper gust-nimbus")
}

// restoredCows returns the greatest count with which the stateful bolt has started.
func restoredCows(hosts ...*host) (most int) {
	for _, h := range hosts {
		logs, _ := h.try(workerLogs) // There may be no log.
		for _, match := range regexp.MustCompile(`cows restored: (\d+)`).FindAllStringSubmatch(logs, -1) {
			count, err := strconv.Atoi(match[1])
			testbed.Must(h.t, err)
			most = max(most, count)
		}
	}
	return most
}

func TestUpgradeKeepsTheStormOfASecuredCluster(t *testing.T) {
	names := []string{"node1", "node2"}
	l := newLab(t, "desk", "node1", "node2")
	l.jar = buildAppFor(t, testbed.NeedPart(t, "build/storm-home/"+testbed.Storm2, "make storm2"))
	var all []*host
	for _, name := range slices.Concat(names, []string{"desk"}) {
		h := l.bootReleased(name)
		h.run(useJava21)
		all = append(all, h)
	}
	nodes := all[:2]
	desk := all[2]
	startSecured(desk, "/etc/storm", names, nodes)
	desk.awaitOutput("gust top --json", `"supervisors": 2`)
	const submit = "storm jar app.jar com.example.WordCount words -c topology.workers=2"
	const update = submit + " -c gust.topology.update=true"
	desk.run(submit)
	awaitAcks(nodes...)

	// Each host also gets Java 25 as its default, on which these workers could not log in.
	for _, h := range all {
		h.expectKept(findWorkers+" || true", "the upgrade", func() {
			h.run("sudo update-alternatives --auto java; sudo apt-get install --yes ./gust_*.deb")
			desk.awaitOutput("gust top --json", `"supervisors": 2`)
			awaitAcks(nodes...)
		})
	}
	expect(t, desk.run("storm classpath"), `/releases/2\.8\.3/lib-worker/storm-client`)
	expect(t, desk.run("gust doctor || true"), `with Storm 2\.8\.3 as its default`)
	goesOn := func(what, pattern string, action func()) {
		t.Helper()
		before := restoredCows(nodes...)
		action()
		desk.await("the state after "+what, func() bool { return restoredCows(nodes...) > before })
		awaitAcks(nodes...)
		expectWorkers(pattern, nodes...)
	}
	goesOn("a kill", onStorm2, func() {
		for _, h := range nodes {
			h.run(findWorkers + " | xargs --no-run-if-empty sudo kill -9")
		}
	})
	expect(t, nodes[0].run("sudo -u storm gust doctor --no-fields; true"), `known vulnerabilities of Storm 2\.8\.3`)
	goesOn("a routine update", onStorm2, func() { desk.run(update) })
	p := readPage(t, "docs/operate/upgrade.md")
	goesOn("the move", onStorm3, func() { desk.run(p.take("gust.storm.version")) })
	expect(t, desk.run("gust topology words"), `on Storm 3\.2\.0`)
	if out, succeeded := desk.try(update); succeeded || !strings.Contains(out, "would move it to Storm 2.8.3") {
		t.Errorf("an update that does not name its Storm is not refused:\n%s", out)
	}
	expectWorkers(onStorm3, nodes...)
}

func TestANewClusterOnJava21HasStorm2(t *testing.T) {
	l := newLab(t, "node1")
	l.jar = buildAppFor(t, testbed.NeedPart(t, "build/storm-home/"+testbed.Storm2, "make storm2"))
	h := l.boot("node1")
	h.run(useJava21 + "; sudo rm -r /usr/lib/jvm/java-25-openjdk-*")
	h.installPackage()
	expect(t, h.run("gust version"), `(?s)Storm 2\.8\.3 .*Storm 3\.2\.0 needs Java 25`)
	h.run("sudo systemctl enable --now gust-zookeeper gust-nimbus gust-supervisor")
	h.awaitOutput("gust top --json", `"supervisors": 1`)
	h.run("storm jar app.jar com.example.WordCount words")
	awaitAcks(h)
	expectWorkers(onStorm2, h)
	h.awaitOutput("gust events", `default is Storm 2\.8\.3, because .* is Java 21`)
	if out, succeeded := h.try("storm jar app.jar com.example.WordCount new -c gust.storm.version=3.2.0"); succeeded || !strings.Contains(out, "too old") {
		t.Errorf("a submit on Storm 3 is not refused for its Java:\n%s", out)
	}
}

func TestDeployFromTheArchive(t *testing.T) {
	l := newLab(t, "node1")
	p := readPage(t, "docs/operate/deploy.md")
	h := l.boot("node1")
	h.run(p.take("tar -x"))
	p.blocks = nil // TestDeployPage runs the others.
	expect(t, h.run("systemd-analyze verify --man=no /etc/systemd/system/gust-*.service"), `^$`)
	startSecured(h, "/opt/gust/storm/conf", []string{"node1"}, []*host{h})
	h.awaitOutput("gust top --json", `"supervisors": 1`)
	h.run("storm jar app.jar com.example.WordCount words")
	awaitAcks(h)
	expectWorkers(onStorm3, h)
}
