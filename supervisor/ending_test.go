// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file moves a topology's executors to another port while its old worker is slow to exit.

import (
	"syscall"
	"testing"
	"time"
)

// slowToEnd starts a worker on the first of two ports that ends only when it is killed.
func slowToEnd(t *testing.T, grace time.Duration) (_ *site, _ *Supervisor, pid int) {
	t.Helper()
	site := newSite(t, 2, nil)
	site.tell("stubborn", true)
	sup, _ := site.start(func(cfg *Config) {
		patient(cfg)
		cfg.Slot.KillGrace = grace
	})
	site.Nimbus.submit(topology, nil)
	site.assign(sup.ID(), topology, site.plan.Ports[0])
	site.push(sup)
	_, pid = site.oneWorker(true)
	site.tell("stubborn", false)
	return site, sup, pid
}

func TestNoWorkerStartsBesideAnOldOneOnAPortThatStays(t *testing.T) {
	t.Parallel()
	site, sup, old := slowToEnd(t, time.Second)
	site.assign(sup.ID(), topology, site.plan.Ports[1], site.plan.Ports[0])
	site.push(sup)
	site.until("two new workers", func() bool {
		fresh := 0
		for _, pid := range site.workerPids(false) {
			if pid != old {
				fresh++
			}
		}
		if fresh > 0 && lives(old) {
			t.Fatal("a new worker can connect to the old one")
		}
		return fresh == 2
	})
}

func TestNoWorkerWaitsForAPortThatIsGivenUp(t *testing.T) {
	t.Parallel()
	site, sup, old := slowToEnd(t, time.Hour)
	site.assign(sup.ID(), topology, site.plan.Ports[1])
	site.push(sup)
	site.until("a new worker beside the old one", func() bool { return len(site.workerPids(true)) == 2 })
	site.ok(syscall.Kill(old, syscall.SIGKILL))
}
