// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file follows the part of docs/operate/deploy.md about systemd.

package manual

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const (
	workerLogs = "sudo sh -c 'cat /var/log/storm/workers-artifacts/words-*/*/worker.log'"
	// findWorkers leaves out the member's JVM, and one that may still be making the archive of class data.
	findWorkers = "pgrep -u storm -f [-]Dworker.id="
	replicated  = `\nwords +\S+ +count[^\n]* 1 replica on [12] supervisor`
)

func TestDeployPage(t *testing.T) {
	l := newLab(t, "desk", "node1", "node2", "node3")
	p := readPage(t, "docs/operate/deploy.md")
	p.leaveOut("docker build", "TestImageByTheComposeFile carries out these files without a container engine")
	p.leaveOut("docker run", "TestImageByTheComposeFile runs this command without a container engine")
	p.leaveOut("tar -x", "TestDeployFromTheArchive runs it")
	desk, nodes := l.setUpCluster(p)
	desk.awaitOutput("gust top --json", `"supervisors": 3`)
	desk.run(p.take("storm jar"))
	desk.awaitOutput(p.take("gust state ls"), `(?s)`+replicated+`.*"slotsUsed": ?2`)
	desk.run("curl -fsS --cacert ~/.storm/secure/ca.crt --cert ~/.storm/secure/user.pem https://node1:8444/api/v1/listLogs")
	awaitAcks(nodes...)
	expectWorkers(onStorm3, nodes...)

	stateful := slices.IndexFunc(nodes, func(h *host) bool { return h.hasLogged("cows restored") })
	if stateful < 0 {
		t.Fatal("no host runs the stateful bolt")
	}
	restart := p.take("systemctl restart")
	rejoined := p.take("health/ready")
	for _, h := range nodes {
		h.awaitOutput(rejoined, "")
	}
	for i, h := range nodes {
		const tables = "sudo find /dev/shm -name 'arena-*' -printf '%p %i\\n' | sort"
		h.expectKept(tables, "a logout", h.logInAndOut)
		kept := findWorkers + " || true"
		if i == stateful { // A replica may move while its supervisor restarts.
			expect(t, h.run(tables), "arena-")
			kept += "; " + tables
		}
		for _, command := range []string{restart, "sudo apt-get install --reinstall --yes ./gust_*.deb"} {
			h.expectKept(kept, command, func() {
				h.restartSupervisorWith(command)
				h.awaitOutput(rejoined, "")
				awaitAcks(nodes...)
			})
		}
	}

	// The host of the stateful bolt is taken out of service, and the others go on from the replica.
	others := slices.Delete(slices.Clone(nodes), stateful, stateful+1)
	nodes[stateful].run(p.take("systemctl kill"))
	nodes[stateful].awaitOutput("! "+findWorkers, "^$")
	desk.await("the state to be restored", func() bool {
		return slices.ContainsFunc(others, func(h *host) bool { return h.hasLogged("cows restored: [1-9]") })
	})
	awaitAcks(others...)
	nodes[stateful].run("sudo systemctl start gust-supervisor")
	desk.awaitOutput("gust top --json", `"supervisors": 3`)
	desk.awaitOutput("gust state ls", replicated)

	// The loss of node1 takes a member, a Nimbus and a supervisor at once.
	l.network.Unplug("node1")
	desk.awaitOutput("gust top --json", `"supervisors": 2`)
	awaitAcks(nodes[1:]...)
}

// setUpCluster follows the page until the daemons have been started. The desk is the reader's own machine.
func (l *lab) setUpCluster(p *page) (desk *host, nodes []*host) {
	l.t.Helper()
	desk = l.boot("desk")
	desk.installPackage()
	install := p.take("apt install")
	linger := p.take("enable-linger")
	desk.run(p.take("gust secure init"))
	secure := p.take("sudo gust secure install")
	for _, name := range []string{"node1", "node2", "node3"} {
		h := l.boot(name)
		nodes = append(nodes, h)
		// On two hosts, storm is an ordinary account from the days of Apache Storm. At least one of them gets keyed state.
		ordinary := name != "node1"
		if ordinary {
			h.run("sudo useradd --uid 1500 storm")
		}
		if warned := strings.Contains(h.run(install), "enable-linger"); warned != ordinary {
			l.t.Errorf("%s prints the warning about the account: %v", name, warned)
		}
		if ordinary {
			h.run(linger)
		}
		outside(l.t, "cp", "-a", desk.path("gust-secure/hosts/"+name), h.dir)
		h.run(secure)
	}

	// The page says that the order does not matter.
	nodes[2].run(p.take("gust-ui"))
	nimbus := p.take("gust-nimbus")
	for _, h := range nodes[:2] {
		h.run(nimbus)
	}
	common := p.take("gust-zookeeper")
	for _, h := range slices.Backward(nodes) {
		h.run(common)
	}
	return desk, nodes
}

// hasLogged reports whether the log of a worker on this host matches.
func (h *host) hasLogged(pattern string) bool {
	out, _ := h.try(workerLogs) // There may be no log.
	return regexp.MustCompile(pattern).MatchString(out)
}

// expectKept expects that an action does not change what a command prints.
func (h *host) expectKept(command, what string, action func()) {
	h.t.Helper()
	before := h.run(command)
	action()
	if after := h.run(command); after != before {
		h.t.Errorf("after %s, %s prints\n%s\ninstead of\n%s", what, command, after, before)
	}
}

func (h *host) restartSupervisorWith(command string) {
	h.t.Helper()
	const supervisorPID = "systemctl show --property MainPID gust-supervisor"
	old := h.run(supervisorPID)
	h.run(command)
	if h.run(supervisorPID) == old {
		h.t.Errorf("%s did not restart the supervisor", command)
	}
}

// awaitAcks waits until the spout, which is on one of the hosts, gets more acks than can have been on their way.
func awaitAcks(hosts ...*host) {
	hosts[0].t.Helper()
	lines := func() (sum int) {
		for _, h := range hosts {
			out, _ := h.try(workerLogs + " | grep -c 'words acked'")
			n, _ := strconv.Atoi(strings.TrimSpace(out)) // there may be no log yet
			sum += n
		}
		return sum
	}
	before := lines()
	hosts[0].await("more acks", func() bool { return lines() > before+2 })
}

// logInAndOut opens and closes a session of storm, and then one of the reader. That logind deletes the reader's file in /dev/shm shows
// that RemoveIPC is in force.
func (h *host) logInAndOut() {
	h.t.Helper()
	h.run("touch /dev/shm/of-ada")
	for _, name := range []string{"storm", "ada"} {
		h.run("sudo systemd-run --quiet --wait --property PAMName=login --uid " + name + " sh -c 'test -n \"$$XDG_SESSION_ID\"'")
		h.awaitOutput("loginctl list-sessions --no-legend | sed '/ manager /d'", "^$") // A lingering user keeps the session of its service manager.
	}
	h.awaitOutput("test ! -e /dev/shm/of-ada", "^$")
}
