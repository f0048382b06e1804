// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file takes fields that exceed their worker's heap from an earlier release through an update, a rescale and two faults.

package state

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/releasedapi"
)

func TestFieldsLargerThanTheHeap(t *testing.T) {
	// In the JDK's collections, these keys take more than 200 MB, and each of the two workers has a heap of 96 MB.
	const (
		first         = 200
		all           = 15_000
		keysOfANumber = 50
	)
	names := []string{"one", "two", "three"}
	disk := testbed.NewPowerDisk(t)
	o := machineOptions(t, sharedMemory, t.TempDir(), nil, []string{"gust.update.healthy.secs: 1"}, names...)
	o.Binary = releasedapi.Binary(t, "0.4.0")
	o.Local = map[string]string{}
	for _, name := range names {
		o.Local[name] = filepath.Join(disk.Dir, name)
	}
	m := startMachines(t, o)
	jar, err := harness.Jar()
	noFault(t, err)
	deploy := func(pauseMillis, tasks int) {
		m.storm("jar", "-c", "gust.topology.update=true", jar, "org.gust.compat.LargeFields", "keyed", m.out, "topology.workers=2",
			"topology.worker.childopts=-Xmx96m", "gust.worker.java.fast=true", "gust.state.fields.max.waiting=500", "topology.message.timeout.secs=60",
			fmt.Sprint("compat.numbers=", all), fmt.Sprint("compat.pause.ms=", pauseMillis), fmt.Sprint("compat.tasks=", tasks))
	}
	wantSetByKey := func() {
		t.Helper()
		if got := m.gust("state", "get", "keyed", "7-7", "--field", "seen"); !strings.Contains(got, "true") {
			t.Errorf("gust state get prints %q for a member of the set", got)
		}
	}

	deploy(50, 2)
	m.acked(first)
	m.site.Binary = testbed.Gust(t)
	for _, daemon := range append([]string{gustcluster.ZooKeeper, gustcluster.Nimbus}, names...) {
		noFault(t, m.site.Kill(daemon))
		noFault(t, m.site.StartDaemon(m.ctx, daemon))
	}
	deploy(40, 2)
	wantSetByKey()
	m.gust("rollback", "keyed")
	wantSetByKey()

	deploy(1, 3)
	m.acked(all / 3)
	lost := m.busy()[0]
	m.lose(lost)
	m.acked(all * 2 / 3)
	m.cutPower(disk, slices.DeleteFunc(names, func(name string) bool { return name == lost }))
	m.acked(all)

	noFault(t, os.WriteFile(filepath.Join(m.out, "check"), nil, 0o600))
	m.await("all tasks to check their fields", func() bool { return len(m.book().Verb("keep", "checked")) == 3 })
	var sums [4]int
	for _, line := range m.book().Verb("keep", "checked") {
		for i := range sums {
			n, err := strconv.Atoi(line.Cells[i])
			noFault(t, err)
			sums[i] += n
		}
	}
	if want := all * keysOfANumber; sums != [4]int{want, want, want, want} {
		t.Errorf("the set, the concurrent map and the lists have %v keys, and agree on %d; want %d", sums[:3], sums[3], want)
	}
}

// cutPower takes from some supervisors, which have one disk, all that is not synced, and starts them again.
func (m *machines) cutPower(disk *testbed.PowerDisk, names []string) {
	m.t.Helper()
	disk.Cut()
	for _, name := range names {
		noFault(m.t, m.site.Kill(name))
	}
	workers, err := m.site.Workers()
	noFault(m.t, err)
	for _, w := range workers {
		noFault(m.t, w.Kill())
	}
	disk.Reboot()
	for _, name := range names {
		memory, err := filepath.Glob(filepath.Join(m.memory(name), "*"))
		noFault(m.t, err)
		for _, path := range memory {
			noFault(m.t, os.RemoveAll(path))
		}
		noFault(m.t, m.site.StartDaemon(m.ctx, name))
	}
}
