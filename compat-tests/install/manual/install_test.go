// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file follows the README, and install.md and quickstart.md in docs/start.

package manual

import (
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
)

// demoCounts matches a word with its count in the demo's view.
const demoCounts = `(?m)^\s*the\s+[1-9]`

// Each way to install gust is followed by the whole quickstart, on a host that has nothing else.
func TestInstallPageAndQuickstart(t *testing.T) {
	l, p := newLab(t, "deb", "rpm", "archive", "go"), readPage(t, "docs/start/install.md")
	p.leaveOut("make dist", "make test-all has built the files with it")

	h := l.boot("deb")
	expect(t, h.run(p.take("sha256sum")), `\.deb: OK`)
	expect(t, h.run(p.take("apt install")), `gust version \d+\.\d+\.\d+\S* \(commit [0-9a-f]{12}`)
	h.checkPackage()
	h.quickstart()
	h.run("sudo systemctl enable --now gust-zookeeper gust-nimbus gust-supervisor")
	h.awaitOutput("gust top --json", `"supervisors": 1`)
	h.run("storm jar app.jar com.example.WordCount words")
	h.awaitOutput("pgrep -u storm java", `\d`)
	h.run(p.take("apt remove"))
	h.awaitOutput("! pgrep -a -u storm", "^$")
	h.run("test ! -e /usr/lib/gust; test -d /var/lib/storm/blobs; test ! -L /etc/systemd/system/multi-user.target.wants/gust-nimbus.service")

	p.leaveOut("dnf install", "the hosts run Debian")
	h = l.boot("rpm")
	h.run("sudo rpm --install --nodeps gust-*.rpm")
	h.checkPackage()
	h.run("sudo rpm --erase gust; test ! -e /usr/bin/gust")

	h = l.boot("archive")
	expect(t, h.run(p.take("tar -x")), `/home/ada/opt/gust/storm`)
	expect(t, h.run(p.take("completion")+"complete -p gust; man -w storm-jar"), `__start_gust.*\n/home/ada/opt/gust/share/man`)
	h.quickstart()

	h = l.bootDeveloper("go")
	h.run(p.take("go install"))
	root, err := testbed.Root()
	testbed.Must(t, err)
	expect(t, h.run("gust --version"), `commit `+outside(t, "git", "-C", root, "rev-parse", "--short=12", "HEAD"))
	h.quickstart()
}

// checkPackage checks what the .deb and the .rpm bring besides the binary.
func (h *host) checkPackage() {
	h.t.Helper()
	expect(h.t, h.run("gust version"), `Storm `+config.TableVersion+` \(/usr/lib/gust/storm\)`)
	expect(h.t, h.run("id -u storm; stat -c %U /var/lib/storm /var/log/storm"), `^\d{1,3}\nstorm\nstorm\n$`)
	expect(h.t, h.run("systemd-analyze verify /lib/systemd/system/gust-*.service"), `^$`)
	expect(h.t, h.run("man --warnings gust-state-ls storm-jar"), `(?s)^GUST-STATE-LS.*--json.*STORM-JAR`)
	expect(h.t, h.run(`set +e; . /usr/share/bash-completion/bash_completion; _completion_loader storm
		COMP_WORDS=(storm reb) COMP_CWORD=1 COMP_LINE="storm reb" COMP_POINT=9; __start_storm 2>/dev/null; echo "${COMPREPLY[@]}"`), `^rebalance`)
	h.run("! pgrep gust")
}

// quickstart follows that page, and checks that the counts outlive the cluster.
func (h *host) quickstart() {
	h.t.Helper()
	p := readPage(h.t, "docs/start/quickstart.md")
	h.foreground(p.take("gust demo"), demoCounts)()

	const results = "cat ~/gust-dev/results/count/*.now"
	dev := p.take("gust dev")
	interrupt := h.foreground(dev, "gust ready")
	h.run(p.take("storm jar"))
	h.awaitOutput(results, `wind\t\d{5}`)
	h.awaitOutput(p.take("storm list"), `(?s)words +ACTIVE.*\nwords +\S+ +count.*wind.*\d{5}`)
	expect(h.t, h.run(p.take("curl")), `"name": ?"words"`)

	interrupt()
	h.run("rm ~/gust-dev/results/count/*")
	interrupt = h.foreground(dev, "gust ready")
	// From zero, five digits would take 15 s.
	expect(h.t, h.run("until "+results+" 2>/dev/null | grep wind; do sleep 0.1; done"), `wind\t\d{5}`)
	h.run(p.take("storm kill"))
	h.awaitOutput("storm list", "No topologies")
	h.run(p.take("gust run"))
	h.awaitOutput("gust topology counts --json", `"acked": [1-9]`)
	interrupt()

	interrupt = h.foreground(p.take("--sites 3"), "gust ready.*site asia")
	h.run(p.take("gust site ls"))
	h.awaitOutput("gust topology counts --json", `"acked": [1-9]`)
	h.run(p.take("gust slide"))
	interrupt()
}

// TestReadme fails if the README gains commands that no test runs.
func TestReadme(t *testing.T) {
	readPage(t, "README.md").leaveOut("make test", "these commands run the tests, and the quickstart runs the demo")
}
