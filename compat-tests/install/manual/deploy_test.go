// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file follows the part of docs/operate/deploy.md about systemd.

package manual

import (
	"strconv"
	"strings"
	"testing"
)

const workerLogs = "sudo sh -c 'cat /var/log/storm/workers-artifacts/words-*/*/worker.log'"

func TestDeployPage(t *testing.T) {
	l, p := newLab(t, "zk1", "zk2", "zk3", "nimbus1", "worker1", "worker2", "web1"), readPage(t, "docs/operate/deploy.md")
	p.leaveOut("docker build", "TestImageByTheComposeFile carries out these files without a container engine")
	p.leaveOut("docker run", "TestImageByTheComposeFile runs this command without a container engine")
	l.startEnsemble()
	nimbus, web, workers := l.boot("nimbus1"), l.boot("web1"), []*host{l.boot("worker1"), l.boot("worker2")}

	// On worker2, storm is an ordinary account from the days of Apache Storm.
	workers[1].run("sudo useradd --uid 1500 storm")
	install := p.take("apt install")
	for _, h := range []*host{nimbus, web, workers[0], workers[1]} {
		if warned := strings.Contains(h.run(install), "enable-linger"); warned != (h == workers[1]) {
			t.Errorf("the warning about the account is printed: %v", warned)
		}
	}
	workers[1].run(p.take("enable-linger"))

	web.run(p.take("gust-ui"))
	supervisor := p.take("gust-supervisor gust-logviewer")
	for _, h := range workers {
		h.run(supervisor)
	}
	nimbus.run(p.take("gust-nimbus"))
	web.awaitOutput("gust top --json", `"supervisors": 2`)
	web.run(p.take("storm jar"))
	web.awaitOutput(p.take("gust state ls"), `(?s)\nwords +\S+ +count[^\n]* 1 replica on 1 supervisor.*"slotsUsed": ?2`)
	web.run("curl -fsS http://worker1:8000/api/v1/listLogs")
	awaitAcks(workers...)

	restart := p.take("systemctl restart")
	for _, h := range workers {
		// Another JVM may still be making the archive of class data.
		const kept = "pgrep -u storm -f [-]Dworker.id=; sudo sh -c 'stat -c %n,%i /dev/shm/gust-*/arena-*'"
		const supervisorPID = "systemctl show --property MainPID gust-supervisor"
		before := h.run(kept)
		h.logInAndOut()
		for _, command := range []string{restart, "sudo apt-get install --reinstall --yes ./gust_*.deb"} {
			old := h.run(supervisorPID)
			h.run(command)
			if h.run(supervisorPID) == old {
				t.Errorf("%s did not restart the supervisor", command)
			}
			awaitAcks(workers...)
			if after := h.run(kept); after != before {
				t.Errorf("after %s, workers and tables are\n%s\nand were\n%s", command, after, before)
			}
		}
	}

	// The host of the stateful bolt is taken out of service, and the other goes on from the replica.
	if !strings.Contains(workers[0].run(workerLogs), "cows restored") {
		workers[0], workers[1] = workers[1], workers[0]
	}
	workers[0].run(p.take("systemctl kill"))
	workers[0].awaitOutput("! pgrep -a java", "^$")
	workers[1].awaitOutput(workerLogs, `cows restored: [1-9]`)
	awaitAcks(workers[1])

	nimbus.run(`sudo sed -i 's/zk1, zk2, zk3/nimbus1/' /etc/storm/storm.yaml; sudo systemctl restart gust-nimbus`)
	nimbus.run(p.take("gust-zookeeper"))
	nimbus.awaitOutput("storm list", "No topologies")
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
		h.awaitOutput("loginctl list-sessions --no-legend", "^$")
	}
	h.awaitOutput("test ! -e /dev/shm/of-ada", "^$")
}
