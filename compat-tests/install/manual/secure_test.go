// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file follows docs/operate/security.md with ordinary accounts on several hosts.

package manual

import (
	"bytes"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/testbed"
)

// hostSettings is a host's storm.yaml before the installation.
const hostSettings = `mkdir .storm; cat > .storm/storm.yaml <<EOF
nimbus.seeds: [localhost]
storm.local.dir: $HOME/data
storm.log.dir: $HOME/logs
supervisor.slots.ports: [6700, 6701]
topology.state.provider: io.github.guststream.state.KeyValueStateProvider
gust.state.peers.port: 6630
gust.worker.cds.enabled: false
worker.childopts: -Xmx192m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC
topology.spout.wait.park.microsec: 10000
topology.bolt.wait.progressive.level3.sleep.millis: 20
EOF`

// secureCluster is the cluster of the page.
type secureCluster struct {
	page          *page
	dir           string
	nimbus        *machine
	hosts         []*machine // Nimbus's, and then the supervisors'
	ada, ann, bob *machine
	daemons       map[string]*testbed.Process // by host and daemon
	onHost        string                      // the page's commands for a host
}

func TestSecurityPage(t *testing.T) {
	c := newSecureCluster(t, false)
	t.Run("Submit", c.submit)
	if t.Failed() {
		return
	}
	t.Run("Ports", c.ports)
	t.Run("Users", c.users)
	t.Run("Renew", c.renew)
	t.Run("Restart", func(sub *testing.T) { c.restart(sub, t) })
	t.Run("DRPC", c.drpc)
	t.Run("Outage", func(sub *testing.T) { c.outage(sub, t) })
	t.Run("Revoke", c.revoke)
}

func TestSecurityPageWithWorkersAsTheirOwners(t *testing.T) {
	c := newSecureCluster(t, true)
	for _, block := range []string{"secure renew", "secure add-user", "secure revoke"} {
		c.page.leaveOut(block, "TestSecurityPage runs it")
	}
	c.submit(t)
	for _, h := range c.hosts[1:] {
		for _, owner := range []*machine{c.ann, c.bob} {
			expect(t, h.run(t, "ss -Hltne"), `:670\d .* uid:`+strconv.Itoa(owner.uid))
			for _, file := range []string{"secure/host.p12", "storm-cluster-auth.yaml"} {
				owner.refused(t, "cat "+filepath.Join(h.home, ".storm", file), "Permission denied")
			}
		}
	}
	c.users(t)
	c.restart(t, t)
}

// newSecureCluster sets the cluster up and starts it. With asOwners, the supervisors run as root.
func newSecureCluster(t *testing.T, asOwners bool) *secureCluster {
	testbed.NeedRoot(t, "to run programs as other users")
	gustcluster.Need(t, testbed.JVMBudget)
	c := &secureCluster{page: readPage(t, "docs/operate/security.md"), dir: testbed.OpenDir(t), daemons: map[string]*testbed.Process{}}
	c.page.leaveOut("sudo gust secure install", "the hosts have no systemd; TestInstallGivesTheFilesToTheDaemonsAccount covers the packaged account")
	all := newMachines(t, c.dir, "nimbus1", "worker1", "worker2", "ada", "ann", "bob")
	c.nimbus, c.hosts = all["nimbus1"], []*machine{all["nimbus1"], all["worker1"], all["worker2"]}
	c.ada, c.ann, c.bob = all["ada"], all["ann"], all["bob"]
	expect(t, c.ada.run(t, c.page.take("gust secure init")), "Next steps")
	c.onHost = c.page.take("--conf-dir")
	for _, h := range c.hosts {
		if asOwners && h != c.nimbus {
			h.becomeRoot(t)
		}
		h.run(t, hostSettings)
		if asOwners {
			h.run(t, `printf 'supervisor.run.worker.as.user: true\ngust.supervisor.worker.users: [ann, bob]\n' >> .storm/storm.yaml`)
		}
	}
	expect(t, c.installHosts(t), "Replaced your values of: nimbus.seeds")
	for i, daemons := range [][]string{{"zookeeper", "nimbus", "ui", "drpc"}, {"supervisor", "logviewer"}, {"supervisor", "logviewer"}} {
		for _, daemon := range daemons {
			c.daemons[c.hosts[i].name+" "+daemon] = c.hosts[i].start(t, daemon)
		}
	}
	c.ann.receive(t, buildApp(t))
	harness.Build(t, filepath.Join(c.dir, "counting"), "../../e2e/goworker/counting")
	for _, user := range []*machine{c.ada, c.ann, c.bob} {
		user.receive(t, filepath.Join(c.ada.home, "gust-secure/users", user.name))
		user.run(t, "gust secure install "+user.name)
	}
	c.ada.await(t, "gust top --json", `"supervisors": 2`)
	return c
}

// installHosts copies each host's directory to it and installs it, and returns the last host's output.
func (c *secureCluster) installHosts(t *testing.T) (out string) {
	t.Helper()
	for _, h := range c.hosts {
		h.receive(t, filepath.Join(c.ada.home, "gust-secure/hosts", h.name))
		out = h.run(t, strings.NewReplacer("worker1", h.name, "~/storm-conf", "~/.storm").Replace(c.onHost))
	}
	return out
}

// submit runs a Java and a Go topology, each with keyed state and with a worker on each supervisor.
func (c *secureCluster) submit(t *testing.T) {
	c.ann.run(t, c.page.take("storm jar"))
	outside(t, "install", "-d", "-m", "777", filepath.Join(c.dir, "out"))
	c.bob.run(t, "gust submit ../counting -c topology.workers=2 -c topology.tick.tuple.freq.secs=1 -c test.out="+filepath.Join(c.dir, "out"))
	c.awaitAcks(t)
	c.ada.await(t, "gust state ls", `(?s)\ncounting [^\n]* 1 replica on 1 supervisor.*\nwords [^\n]* 1 replica on 1 supervisor`)
}

// awaitAcks waits until both spouts get more acks. Ann's are counted in the logs, which she reads through the logviewers.
func (c *secureCluster) awaitAcks(t *testing.T) {
	t.Helper()
	for user, count := range map[*machine]string{
		c.ann: "gust logs words -n 500 | sed -n 's/.*words acked: //p' | sort -n | tail -1", c.bob: "grep -c ack ../out/spout.notes",
	} {
		out, _ := user.try(t, count)
		before, _ := strconv.Atoi(strings.TrimSpace(out)) // there may be no log yet
		user.await(t, `test "$(`+count+`)" -gt `+strconv.Itoa(before+30)+" && echo more", "more")
	}
}

func (c *secureCluster) ports(t *testing.T) {
	const getClusterInfo = "\x00\x00\x00\x1b\x80\x01\x00\x01\x00\x00\x00\x0egetClusterInfo\x00\x00\x00\x01\x00"
	const thriftReply = "\x80\x01\x00\x02"
	ofSupervisor := []string{"6628", replicationPort, "6700", "6701", "8444"}
	for i, want := range [][]string{{"2181", "3772", "3773", "3775", "6667", "8443"}, ofSupervisor, ofSupervisor} {
		h := c.hosts[i]
		ports := h.listening(t)
		if !slices.Equal(ports, want) {
			t.Errorf("%s listens on %v, want %v", h.name, ports, want)
		}
		for _, port := range ports {
			if server, err := h.knock(t, port); server == nil || err == nil || os.IsTimeout(err) {
				t.Errorf("%s:%s without a certificate: it speaks TLS: %v; the connection ends with: %v", h.name, port, server != nil, err)
			}
			if answer := h.askPlainly(t, port, getClusterInfo+strings.Repeat("\n", 20)); bytes.Contains(answer, []byte(thriftReply)) {
				t.Errorf("%s:%s answers Thrift without TLS: %q", h.name, port, answer)
			}
		}
	}
	const metrics = "cd .storm/secure; curl -sS --cacert ca.crt -w '%{http_code}' https://localhost:6682/metrics"
	expect(t, c.nimbus.run(t, metrics), "401$")
	expect(t, c.nimbus.run(t, metrics+` -H "Authorization: Bearer $(cat metrics.token)"`), "(?s)gust_.*200$")
	for name, daemon := range c.daemons {
		if strings.Contains(daemon.Output(), "without authentication") {
			t.Errorf("%s warns of an open port", name)
		}
	}
	report := c.nimbus.run(t, "gust doctor --daemons nimbus,zookeeper,ui,drpc")
	expected := strings.Count(report, "known vulnerabilities of Storm") + strings.Count(report, "a single server has no standby")
	if strings.Count(report, "  warning  ") != expected || !strings.Contains(report, "is valid until") {
		t.Errorf("gust doctor says:\n%s", report)
	}
}

// denied matches the messages of Nimbus and the logviewers for a user who lacks a permission.
const denied = `(?i)not authorized|not permitted|may not`

func (c *secureCluster) users(t *testing.T) {
	for _, command := range []string{"storm kill words", "storm deactivate words", "gust topology words", "gust logs words"} {
		c.bob.refused(t, command, denied)
	}
	c.ann.refused(t, "storm kill counting", denied)
	expect(t, c.ann.run(t, "gust topology words"), "count")
	id := regexp.MustCompile(`words-\d+-\d+`).FindString(c.ann.run(t, "storm list --json"))
	for user, want := range map[*machine]int{c.ann: http.StatusOK, c.ada: http.StatusOK, c.bob: http.StatusForbidden} {
		for _, path := range []string{"/api/v1/topology/" + id, "/api/v1/topology/" + id + "/logs/search?search-string=acked"} {
			if status, page := c.nimbus.get(t, user, "8443", path); status != want {
				t.Errorf("%s gets %d for %s, want %d:\n%s", user.name, status, path, want, page)
			}
		}
	}
	// What a topology's owner can read has none of the daemons' secrets.
	_, page := c.nimbus.get(t, c.ann, "8443", "/api/v1/topology/"+id)
	visible := page + c.ann.run(t, "gust logs words -n 2000")
	for _, h := range c.hosts {
		visible += h.run(t, "find data -name stormconf.ser -exec zcat {} +")
	}
	for _, h := range c.hosts {
		for _, secret := range regexp.MustCompile(`[A-Z2-7]{26}`).FindAllString(h.run(t, "cat .storm/storm-cluster-auth.yaml"), -1) {
			if strings.Contains(visible, secret) {
				t.Errorf("a secret of the daemons on %s is in a topology's conf or logs", h.name)
			}
		}
	}
}

func (c *secureCluster) renew(t *testing.T) {
	serials := func() map[string]string {
		all := map[string]string{}
		for _, h := range c.hosts {
			for _, port := range h.listening(t) {
				if server, _ := h.knock(t, port); server != nil {
					all[h.name+":"+port] = server.SerialNumber.String()
				}
			}
		}
		return all
	}
	before := serials()
	c.ada.run(t, c.page.take("gust secure renew"))
	expect(t, c.installHosts(t), "need no restart")
	var old []string
	err := testbed.Await(withinMinutes(t, 1), "new certificates", 50*time.Millisecond, func() (bool, error) {
		now := serials()
		old = nil
		for address, serial := range before {
			if now[address] == serial || now[address] == "" {
				old = append(old, address)
			}
		}
		return len(old) == 0, nil
	})
	if err != nil || len(before) == 0 {
		t.Errorf("%v: of %d ports, these have no new one: %v", err, len(before), old)
	}
	c.awaitAcks(t)
}

func (c *secureCluster) drpc(t *testing.T) {
	jar := testbed.Need(t, harness.Jar)
	c.ann.receive(t, jar)
	c.ann.run(t, "storm kill words -w 0")
	c.nimbus.run(t, `echo 'drpc.authorizer.acl: {echo: {client.users: [ann], invocation.user: ann}}' >> .storm/drpc-auth-acl.yaml`)
	c.ann.run(t, "storm jar "+filepath.Base(jar)+" org.gust.compat.DrpcEcho echo out")
	c.ann.await(t, "timeout 20 storm drpc-client echo hello", `=> "hello"`)
	c.bob.refused(t, "storm drpc-client echo hello", denied)
	if status, page := c.nimbus.get(t, c.ann, "3775", "/drpc/echo/hello"); status != http.StatusOK || !strings.HasPrefix(page, "hello") {
		t.Errorf("DRPC over HTTPS answers %s", page)
	}
}

func (c *secureCluster) revoke(t *testing.T) {
	carl := c.ada.run(t, c.page.take("gust secure add-user"))
	expect(t, carl, "(?s)users/carl.*hosts/worker3")
	c.ada.run(t, "gust secure install gust-secure/users/carl --conf-dir carl; STORM_CONF_DIR=carl storm list")
	c.bob.run(t, "storm list")
	c.ada.run(t, c.page.take("gust secure revoke"))
	expect(t, c.installHosts(t), "need no restart")
	c.bob.refused(t, "storm list", "certificate")
	if status, page := c.nimbus.get(t, c.bob, "8443", "/api/v1/cluster/summary"); status != 0 {
		t.Errorf("the UI answers a revoked user: %s", page)
	}
	expect(t, c.ann.run(t, "storm list"), "counting")
}
