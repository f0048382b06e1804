// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file tests that the packages refuse an upgrade after which the daemons would not start.

package manual

import (
	"regexp"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

const (
	startDaemons = "sudo systemctl enable --now gust-zookeeper gust-nimbus gust-supervisor"
	daemonPIDs   = "systemctl show --property MainPID gust-zookeeper gust-nimbus gust-supervisor"
	nameNode1    = "sudo sed -i 's/localhost/node1/' /etc/storm/storm.yaml"
)

// bootReleased starts a host with the .deb of the last release.
func (l *lab) bootReleased(name string) *host {
	l.t.Helper()
	h := l.boot(name, testbed.NeedPart(l.t, "build/released-dist", "make released-dist")+":/mnt/released:ro")
	h.run("sudo apt-get install /mnt/released/gust_*.deb")
	return h
}

// expectRefusal expects that a command changes neither the daemons nor the binary, and returns the line that it prints.
func (h *host) expectRefusal(upgrade string) (line string) {
	h.t.Helper()
	h.expectKept(daemonPIDs+"; stat -c %i /usr/lib/gust/bin/gust; ls /usr/lib/gust", "a refused upgrade", func() {
		out, succeeded := h.try(upgrade)
		line = regexp.MustCompile(`gust\.trusted\.networks: \[.*\]`).FindString(out)
		if succeeded || line == "" {
			h.t.Fatalf("%s is not refused with a line to paste:\n%s", upgrade, out)
		}
	})
	return line
}

func (h *host) paste(line string) {
	h.t.Helper()
	h.run("echo '" + line + "' | sudo tee --append /etc/storm/storm.yaml")
}

func TestAnUpgradeNeedsTheTrustedNetworks(t *testing.T) {
	l := newLab(t, "node1", "node2")
	const upgrade = "sudo apt-get install --yes ./gust_*.deb"
	first := l.bootReleased("node1")
	second := l.bootReleased("node2")
	first.run(nameNode1 + "; " + startDaemons)
	second.run(nameNode1 + "; sudo systemctl enable --now gust-supervisor")
	first.awaitOutput("gust top --json", `"supervisors": 2`)

	first.expectRefusal(upgrade)
	line := first.expectRefusal(upgrade)
	expect(t, line, regexp.QuoteMeta(`"`+l.network.Hosts["node2"]+`"`))
	expect(t, first.run("dpkg-query --show --showformat '${Status}' gust"), `^install ok installed$`)

	// The last release starts with the line in its file.
	for _, h := range []*host{first, second} {
		h.paste(line)
		h.run("sudo systemctl try-restart 'gust-*'")
	}
	first.awaitOutput("gust top --json", `"supervisors": 2`)
	for _, h := range []*host{first, second} {
		h.restartSupervisorWith(upgrade)
		h.awaitOutput("curl -fsS localhost:6683/health/ready", "")
	}
	second.awaitOutput("gust top --json", `"supervisors": 2`)
}

func TestOneMachineUpgradesWithoutAStep(t *testing.T) {
	h := newLab(t, "node1").bootReleased("node1")
	h.run(startDaemons)
	h.awaitOutput("gust top --json", `"supervisors": 1`)
	h.restartSupervisorWith("sudo apt-get install --yes ./gust_*.deb")
	h.awaitOutput("curl -fsS localhost:6683/health/ready", "")
	h.awaitOutput("gust top --json", `"supervisors": 1`)
}

// No .rpm of the last release is built, so this one replaces itself.
func TestTheRPMRefusesAnUpgradeToo(t *testing.T) {
	h := newLab(t, "node1").boot("node1")
	const upgrade = "sudo rpm --upgrade --replacepkgs --nodeps gust-*.rpm"
	h.run("sudo rpm --install --nodeps gust-*.rpm; " + startDaemons)
	h.awaitOutput("gust top --json", `"supervisors": 1`)
	h.run(nameNode1)
	h.paste(h.expectRefusal(upgrade))
	h.restartSupervisorWith(upgrade)
	h.awaitOutput("curl -fsS localhost:6683/health/ready", "")
}
