// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file takes the cluster over as docs/start/migrate-from-storm.md describes, and then goes on using it.

package secure_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/internal/ledger"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/localstate"
)

func TestTakeOverASecureCluster(t *testing.T) {
	c := newCluster(t)
	shared, private := topology{"shared", first, 2}, topology{"private", second, 1}
	c.runStorm()
	c.submit(shared, sharing())
	c.submit(private, nil)
	c.flows("under Storm", shared, private)
	c.runAsOwners(shared, private)
	stock := c.rights(shared, "before", "before", "after")

	c.takeOver(shared, private)
	c.compare(stock, c.rights(shared, "after"))
	c.apart(shared)
	c.apart(private)

	c.kdc.Stop()
	killed := c.workers(shared)[0]
	testbed.Must(t, testbed.Kill(killed.pid))
	c.await("a new worker", func() bool {
		now := c.workers(shared)
		return len(now) == shared.workers && !slices.Contains(now, killed)
	})
	c.flows("without a KDC, after a worker was killed", shared, private)
	c.runAsOwners(shared, private)
	c.kdc.Restart(t)

	c.kill(shared, private)
	java := topology{"new", second, 1}
	c.submitNew(java)
	c.goBack(java)
}

// runStorm starts Storm's daemons, and gives each user a directory and a blob.
func (c *cluster) runStorm() {
	c.t.Helper()
	c.startStock("nimbus", "org.apache.storm.daemon.nimbus.Nimbus")
	c.letWorkersStart()
	c.startStock("supervisor", "org.apache.storm.daemon.supervisor.Supervisor")
	for _, user := range []string{first, second} {
		c.ok(c.run(nil, "sh", "-ec", `umask 022; mkdir -p "$0"; echo words of $1 > "$0/words"; chown -R $1 "$0"`, c.path("out", user), user))
		c.ok(c.storm(user, "blobstore", "create", "--file", c.path("out", user, "words"), "--acl", "u:"+user+":rwa", "blob-of-"+user))
	}
}

// takeOver replaces the daemons one by one, and checks that the workers do not notice.
func (c *cluster) takeOver(topologies ...topology) {
	c.t.Helper()
	before := c.workers(topologies...)
	unchanged := func(when string) {
		c.t.Helper()
		c.flows(when, topologies...)
		if now := c.workers(topologies...); !slices.Equal(now, before) {
			c.t.Fatalf("%s the workers are %v, not %v", when, now, before)
		}
	}
	conf, err := os.ReadFile(c.path("home", "conf", "storm.yaml"))
	testbed.Must(c.t, err)
	c.write(string(conf)+"gust.supervisor.worker.users: ["+first+", "+second+"]\n", "home", "conf", "storm.yaml")
	c.ok(c.asRoot("gust", "doctor"))

	c.daemons["nimbus"].Stop()
	c.startGust("nimbus", service)
	c.audited("nimbus", "storm", "sendSupervisorWorkerHeartbeats")
	unchanged("with gust's Nimbus and Storm's supervisor")

	c.refused("Storm's supervisor must be stopped first")(c.asRoot("gust", "supervisor"))

	// Workers log in with the tokens that Storm's Nimbus has issued. They call Nimbus only while they have no supervisor.
	// On Java 25, the timers of a worker that Storm has launched lack the tokens, so only its heartbeats on disk keep it alive.
	logsIn := testbed.Version == testbed.Storm2
	c.daemons["supervisor"].Stop()
	if logsIn {
		c.audited("nimbus", second, "sendSupervisorWorkerHeartbeat")
	}
	c.startGust("supervisor", "root")
	for _, t := range topologies {
		if logsIn {
			c.audited("supervisor", t.owner, "sendSupervisorWorkerHeartbeat")
		}
	}
	c.startGust("logviewer", "root")
	c.startGust("ui", service)
	unchanged("with gust's daemons")
	for _, t := range topologies {
		book, err := ledger.Read(c.path("out", t.owner, t.name))
		if opens := book.Verb("numbers", "open"); err != nil || len(opens) != 1 {
			c.t.Errorf("the spout of %s was opened %d times: %v", t.name, len(opens), err)
		}
	}
}

// kill has the owners kill their topologies, and waits until nothing is left of the workers.
func (c *cluster) kill(topologies ...topology) {
	c.t.Helper()
	workers := c.workers(topologies...)
	for _, t := range topologies {
		c.ok(c.storm(t.owner, "kill", t.name, "-w", "0"))
	}
	c.await("the workers and their directories to go", func() bool {
		return len(c.workers(topologies...)) == 0 && !slices.ContainsFunc(workers, func(w worker) bool {
			_, err := os.Stat(localstate.Layout{Local: c.path("local")}.Worker(w.id))
			return !errors.Is(err, fs.ErrNotExist)
		})
	})
}

// submitNew submits a Java topology with Storm's client, and for each user a Go topology with keyed state.
func (c *cluster) submitNew(java topology) {
	c.t.Helper()
	program := c.path("counting")
	c.ok(c.run(nil, "install", c.build("../../e2e/goworker/counting"), program))
	counting := []topology{{"counts-of-" + first, first, 1}, {"counts-of-" + second, second, 1}}
	for _, t := range counting {
		args := []string{"submit", program, "--name", t.name}
		for _, setting := range []string{
			"test.out=artifacts", "topology.tick.tuple.freq.secs=1", "topology.max.spout.pending=10", "gust.state.copies=0",
			`topology.blobstore.map={"blob-of-` + t.owner + `":{"localname":"words"}}`,
		} {
			args = append(args, "-c", setting)
		}
		c.ok(c.gust(t.owner, args...))
	}
	c.submit(java, nil)
	c.flows("of a new topology", java)
	c.runAsOwners(java)
	c.apart(java)
	for _, t := range counting {
		c.await("commits of "+t.name, func() bool {
			return slices.ContainsFunc(c.workers(t), func(w worker) bool {
				notes, _ := os.ReadFile(filepath.Join(c.logs(w), "spout.notes"))
				return strings.Contains(string(notes), "ack")
			})
		})
		c.runAsOwners(t)
		c.filesApart(c.workers(t)[0], t.owner)
		c.statesApart(t)
	}
	c.kill(counting...)
}

// goBack returns the machine to Storm's supervisor.
func (c *cluster) goBack(t topology) {
	c.t.Helper()
	c.daemons["supervisor"].Stop()
	c.ok(c.asRoot("storm", "kill_workers"))
	for _, dir := range []string{"supervisor", "workers", "workers-users"} {
		testbed.Must(c.t, os.RemoveAll(c.path("local", dir)))
	}
	testbed.Must(c.t, os.Rename(c.path("logs", "workers-artifacts"), c.path("logs", "earlier-artifacts")))
	c.startStock("supervisor", "org.apache.storm.daemon.supervisor.Supervisor")
	c.flows("under Storm's supervisor again", t)
	c.runAsOwners(t)
}

// asRoot runs gust or its storm with the daemons' conf.
func (c *cluster) asRoot(program, command string) (string, error) {
	return c.run([]string{"STORM_HOME=" + c.path("home"), "STORM_CONF_DIR=" + c.path("home", "conf")}, c.path(program), command)
}
