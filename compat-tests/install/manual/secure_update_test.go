// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file does an operator's weekly work on a secure cluster: updates, rollbacks and reboots under load.

package manual

import (
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/compat-tests/internal/ledger"
	"github.com/gust-stream/gust/internal/testbed"
)

// TestASecureClusterIsUpdatedAndRebootedUnderLoad has a supervisor on each of three hosts. The first also has the only Nimbus and the cluster
// state. The daemons and all commands run as ordinary users.
func TestASecureClusterIsUpdatedAndRebootedUnderLoad(t *testing.T) {
	c := newSecureCluster(t, false)
	c.page.blocks = nil // TestSecurityPage runs the others.
	c.daemons["nimbus1 supervisor"] = c.nimbus.start(t, "supervisor")
	c.ada.await(t, "gust top --json", `"supervisors": 3`)
	jar, err := harness.Jar()
	testbed.Must(t, err)
	c.ann.receive(t, jar)
	out := filepath.Join(c.dir, "out") // The hosts have different users, who must all be able to write to its files.
	outside(t, "install", "-d", "-m", "777", out, out+"/numbers", out+"/counts", out+"/offsets")
	outside(t, "install", "-m", "666", "/dev/null", out+"/offsets/numbers")
	submit := "storm jar -c gust.topology.update=true " + filepath.Base(jar) + " org.gust.compat.Updated counted " + out +
		" topology.workers=2 compat.pause.ms=5 topology.message.timeout.secs=20 gust.update.healthy.secs=3 "
	book := func() ledger.Book {
		book, err := ledger.Read(out)
		testbed.Must(t, err)
		return book
	}
	goesOn := func(after string) {
		t.Helper()
		t.Log(after)
		before := len(book().Verb("numbers", "acked"))
		more := func() (bool, error) { return len(book().Verb("numbers", "acked")) > before+200, nil }
		testbed.Must(t, testbed.Await(withinMinutes(t, 2), "more acks", 200*time.Millisecond, more))
	}
	// replace runs a command that starts a new version, whose tasks report what their states have.
	replace := func(command string, tasks int) {
		t.Helper()
		acked := book().Verb("numbers", "acked")
		goesOn(c.ann.run(t, command))
		id := strings.TrimSpace(c.ann.run(t, `gust history counted --json | grep -o 'counted-[0-9-]*' | tail -1`))
		counts, begun := book().Counts("counts", id)
		for _, line := range acked {
			if n, _ := strconv.Atoi(counts[line.Cells[0]]); n == 0 || begun != tasks { // a missing count is no number
				t.Fatalf("the %d tasks of %s lack the acked number %s", begun, id, line.Cells[0])
			}
		}
	}

	replace(submit, 2)
	replace(submit+"compat.tasks=4", 4)
	if failed := book().Verb("numbers", "failed"); len(failed) > 0 {
		t.Errorf("%d tuples have failed in an update", len(failed))
	}
	c.ann.refused(t, submit+"compat.tasks=4 compat.broken=true", "version 3 has failed and was rolled back to version 2")
	goesOn("the broken build is rolled back")
	c.bob.refused(t, "gust rollback counted", "bob")
	replace("gust rollback counted --to 1", 2)

	c.ann.refused(t, "gust drain worker1", "ann")
	for _, h := range c.hosts {
		goesOn(c.ada.run(t, "gust drain "+h.name))
		c.reboot(t, h)
		goesOn(h.name + " has rebooted")
		c.ada.await(t, "gust top --json", `"supervisors": 3`)
		c.ada.run(t, "gust drain --undo "+h.name)
		c.ada.await(t, "gust drain --dry-run "+map[bool]string{true: "worker1", false: "worker2"}[h == c.nimbus]+" && echo room", "room\n$")
	}
	replace(submit+"compat.tasks=3", 3)
}

// reboot kills the daemons of a host that has no worker, empties its shared memory, and starts them again.
func (c *secureCluster) reboot(t *testing.T, h *machine) {
	t.Helper()
	h.run(t, "! ss -Hltn | grep ':670[01] '")
	var daemons []string
	for _, daemon := range []string{"zookeeper", "nimbus", "ui", "drpc", "supervisor", "logviewer"} {
		if p := c.daemons[h.name+" "+daemon]; p != nil {
			p.Kill()
			daemons = append(daemons, daemon)
		}
	}
	h.run(t, `find /dev/shm -mindepth 1 -maxdepth 1 -uid "$(id -u)" -exec rm -r {} +`)
	for _, daemon := range daemons {
		c.daemons[h.name+" "+daemon] = h.start(t, daemon)
	}
}
