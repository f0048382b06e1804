// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file has Java workers keep states as the user whose certificate Storm's own client showed.

package state

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestJavaWorkersOfAUser(t *testing.T) { javaWorkersOfAUser(t, keyedState) }

func javaWorkersOfAUser(t *testing.T, main string) {
	// It runs a worker, its warm standby, and one JVM on each supervisor that makes a class-data archive.
	gustcluster.Need(t, testbed.JVMBudget)
	home, err := testbed.Home()
	open := filepath.Join(testbed.OpenDir(t), "home") // the checkout may be closed to others
	noFault(t, err, exec.Command("cp", "-rL", home, open).Run(), exec.Command("chmod", "-R", "a+rX", open).Run())
	noFault(t, os.RemoveAll(filepath.Join(open, "extlib"))) // the provider must come from the supervisor, for twins and with archives too
	t.Setenv("GUST_STORM_HOME", open)
	s := newShared(t, []string{"gust.worker.cds.enabled: true"}, "one", "two")
	s.out = filepath.Join(s.site.Dir, "out")
	conf, err := os.ReadFile(s.conf + "/storm.yaml")
	conf = fmt.Appendf(conf, `nimbus.thrift.client.use.tls: true
nimbus.thrift.tls.client.truststore.path: %[1]s/trust.p12
nimbus.thrift.tls.client.truststore.password: trusted
nimbus.thrift.tls.client.keystore.path: %[1]s/nobody.p12
nimbus.thrift.tls.client.keystore.password: trusted
`, s.keys)
	stores := exec.Command("sh", "-ec", `keytool -importcert -noprompt -file all.pem -keystore trust.p12 -storepass trusted
		keytool -genkeypair -keyalg EC -dname CN=user-nobody -keystore nobody.p12 -storepass trusted
		keytool -exportcert -rfc -keystore nobody.p12 -storepass trusted >> all.pem`)
	stores.Dir = s.keys
	noFault(t, err, stores.Run(), s.user("nobody").Give(s.out), os.WriteFile(s.conf+"/storm.yaml", conf, 0o600))
	noFault(t, s.site.JavaSubmit(s.ctx, main, s.args("topology.workers=1", "topology.max.spout.pending=200")...))
	s.acked(100)
	workers, err := s.site.Workers()
	noFault(t, err)
	s.apart(workers[0], "nobody", "daemon")

	to := map[string]string{"one": "two", "two": "one"}[workers[0].Supervisor]
	noFault(t, <-s.move("amounts", to))
	s.await("the twin to be the only worker", func() bool {
		workers, _ = s.site.Workers()
		return len(workers) == 1 && s.logged(to, "worker started from its warm standby JVM")
	})
	s.pause(300)
	s.apart(workers[0], "nobody", "daemon")

	// The kill would interrupt the making of the archive.
	s.await("a class-data archive", func() bool {
		resetPriorities(open)
		return s.logged(to, "class-data archive made")
	})
	s.site.Daemon(to).Kill()
	noFault(t, s.site.StartDaemon(s.ctx, to))
	s.dumpThreads(workers[0])
	s.acked(numbers)
	if !s.runsAs(workers[0].PID, "nobody") {
		t.Error("the worker was not adopted")
	}
	s.replaysExplain(s.judge(s.killWorkers))
	workers, err = s.site.Workers()
	noFault(t, err)
	if maps, err := os.ReadFile(fmt.Sprintf("/proc/%d/maps", workers[0].PID)); !strings.Contains(string(maps), "/class-data/") {
		t.Errorf("the worker does not use the archive: %v", err)
	}
}

// resetPriorities gives the normal priority to the JVMs that use a Storm home. A supervisor makes an archive with the lowest one, and that
// JVM gets almost no CPU time while other tests keep the machine busy.
func resetPriorities(home string) {
	processes, _ := os.ReadDir("/proc")
	for _, process := range processes {
		pid, err := strconv.Atoi(process.Name())
		if err != nil || !strings.Contains(strings.Join(testbed.Argv(pid), " "), home+"/") {
			continue
		}
		threads, _ := os.ReadDir(filepath.Join("/proc", process.Name(), "task"))
		for _, thread := range threads {
			if id, err := strconv.Atoi(thread.Name()); err == nil {
				_ = syscall.Setpriority(syscall.PRIO_PROCESS, id, 0) // the thread may have ended
			}
		}
	}
}
