// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file is what users do with the cluster, and how the test watches their topologies.

package secure_test

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/testbed"
)

// gust runs a command of gust as a user, with that user's account and ticket.
func (c *cluster) gust(user string, args ...string) (string, error) {
	return c.run(c.environ(user), as(user, append([]string{c.path("gust")}, args...)...)...)
}

func (c *cluster) environ(user string) []string {
	return []string{"STORM_HOME=" + c.path("home"), "STORM_CONF_DIR=" + c.path("conf-"+user), "HOME=" + c.path("out", user)}
}

// storm is like gust, for the commands of gust's storm.
func (c *cluster) storm(user string, args ...string) (string, error) {
	return c.run(c.environ(user), as(user, append([]string{c.path("storm")}, args...)...)...)
}

// java runs a program of Storm's client with a user's ticket. conf is added to the topologies that it submits.
func (c *cluster) java(user string, conf map[string]any, args ...string) string {
	c.t.Helper()
	jar := testbed.Need(c.t, harness.Jar)
	var options []string
	for key, value := range conf {
		text, err := json.Marshal(value)
		testbed.Must(c.t, err)
		options = append(options, url.QueryEscape(key+"="+string(text)))
	}
	return c.ok(c.run(nil, append([]string{
		"java", "-Xmx192m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Djava.security.krb5.conf=" + c.kdc.Conf, "-Dstorm.jar=" + jar,
		"-Dstorm.options=" + strings.Join(options, ","), "-cp", c.path("home", "lib-worker", "*") + ":" + c.path("conf-"+user) + ":" + jar,
	}, args...)...))
}

// get returns the status with which the UI or the logviewer answers a user, and the body.
func (c *cluster) get(user, daemon, path string) (status, body string) {
	c.t.Helper()
	out := c.ok(c.run(append(c.kdc.Env(), "KRB5CCNAME=FILE:"+c.tickets[user]), "curl", "-sS", "--noproxy", "*", "--negotiate", "-u", ":",
		"-w", "%{http_code}", fmt.Sprintf("http://localhost:%d%s", c.ports[daemon], path)))
	return out[len(out)-3:], out[:len(out)-3]
}

// topology is a topology of one of the two users.
type topology struct {
	name, owner string
	workers     int
}

// worker is a worker process.
type worker struct {
	pid                  int
	topologyID, port, id string
}

// submit submits org.gust.compat.Steady with Storm's client. It uses its owner's blob.
func (c *cluster) submit(t topology, more map[string]any) {
	c.t.Helper()
	conf := map[string]any{
		"topology.workers": t.workers, "compat.pause.ms": 20, "topology.message.timeout.secs": 20,
		"topology.blobstore.map": map[string]any{"blob-of-" + t.owner: map[string]any{"localname": "words"}},
	}
	maps.Copy(conf, more)
	c.java(t.owner, conf, "org.gust.compat.Steady", t.name, c.path("out", t.owner, t.name))
}

// flows waits until each topology has acked more tuples than were pending.
func (c *cluster) flows(when string, topologies ...topology) {
	c.t.Helper()
	acked := func(t topology) uint64 {
		text, _ := os.ReadFile(c.path("out", t.owner, t.name, "offsets", "numbers"))
		if len(text) != 8 {
			return 0
		}
		return binary.BigEndian.Uint64(text)
	}
	before := map[topology]uint64{}
	for _, t := range topologies {
		before[t] = acked(t)
	}
	c.await("acks "+when, func() bool {
		return !slices.ContainsFunc(topologies, func(t topology) bool { return acked(t) < before[t]+150 })
	})
}

// workers returns the Java and Go workers of the topologies, by pid.
func (c *cluster) workers(topologies ...topology) (found []worker) {
	c.t.Helper()
	pids, err := testbed.Of(c.dir)
	testbed.Must(c.t, err)
	slices.Sort(pids)
	for _, pid := range pids {
		argv := testbed.Argv(pid)
		if !testbed.IsWorker(argv, c.dir) && (len(argv) != 7 || argv[1] != "worker") {
			continue
		}
		last := argv[len(argv)-5:] // topology, supervisor, its port, the worker's port, worker
		if slices.ContainsFunc(topologies, func(t topology) bool { return strings.HasPrefix(last[0], t.name+"-") }) {
			found = append(found, worker{pid: pid, topologyID: last[0], port: last[3], id: last[4]})
		}
	}
	return found
}

// runAsOwners checks that each topology has its workers, and that those have all ids of its owner.
func (c *cluster) runAsOwners(topologies ...topology) {
	c.t.Helper()
	for _, t := range topologies {
		workers, user := c.workers(t), c.account(t.owner)
		if len(workers) != t.workers {
			c.t.Fatalf("%s has the workers %v", t.name, workers)
		}
		for _, w := range workers {
			status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", w.pid))
			if !strings.Contains(string(status), fmt.Sprintf("Uid:\t%[1]d\t%[1]d\t%[1]d\t%[1]d\nGid:\t%[2]d\t%[2]d\t%[2]d\t%[2]d\n", user.UID, user.GID)) {
				c.t.Errorf("%+v does not run as %s: %v\n%s", w, t.owner, err, status)
			}
		}
	}
}

// audited waits until a daemon has allowed a user an operation.
func (c *cluster) audited(daemon, user, operation string) {
	c.t.Helper()
	c.await(fmt.Sprintf("%s of %s in the audit log of the %s", operation, user, daemon), func() bool {
		text, _ := os.ReadFile(c.path("logs", "audit", daemon+".log"))
		for line := range strings.Lines(string(text)) {
			var entry struct {
				User, Operation string
				Allowed         bool
			}
			if json.Unmarshal([]byte(line), &entry) == nil && entry.User == user && entry.Operation == operation && entry.Allowed {
				return true
			}
		}
		return false
	})
}

// logs returns the directory of a worker's logs.
func (c *cluster) logs(w worker) string {
	return filepath.Join(c.path("logs", "workers-artifacts"), w.topologyID, w.port)
}
