// SPDX-License-Identifier: Apache-2.0

//go:build live

package supervisor

// This file tests resource limits on the kernel's version 1, in child groups of the test's own.

import (
	"crypto/rand"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/monitor"
)

// groupOf returns the directory of a process's group.
func groupOf(t *testing.T, pid int, controller string) string {
	t.Helper()
	text, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/cgroup")
	found := regexp.MustCompile(`(?m)^\d+:(?:\w+,)*` + controller + `(?:,\w+)*:(.*)$`).FindSubmatch(text)
	if found == nil {
		t.Fatalf("process %d has no version 1 group for %s: %s, %v", pid, controller, text, err)
	}
	return filepath.Join("/sys/fs/cgroup", controller, string(found[1]))
}

func control(dir, file string) string {
	text, _ := os.ReadFile(filepath.Join(dir, file)) // the caller's comparison fails
	return strings.TrimSpace(string(text))
}

// limitedSite runs one worker with a child under a supervisor with limits.
func limitedSite(t *testing.T, conf map[string]any) (_ *site, _ *Supervisor, stop func()) {
	t.Helper()
	root := "gust-test-" + rand.Text()
	t.Cleanup(func() { // This runs after the site has ended its workers.
		for _, controller := range []string{"cpu", "memory"} {
			parent := filepath.Join(groupOf(t, os.Getpid(), controller), root)
			groups, _ := filepath.Glob(parent + "/*-*-*")
			for _, dir := range append(groups, parent) {
				(&site{t: t}).until("the removal of "+dir, func() bool { return os.Remove(dir) == nil || !fileExists(dir) })
			}
		}
	})
	maps.Copy(conf, map[string]any{config.StormResourceIsolationPluginEnable: true, config.StormSupervisorCgroupRootdir: root})
	s := newSite(t, 1, conf)
	s.tell("child", true)
	sup, stop := s.start(standbyned)
	s.Nimbus.submit(topology, nil)
	s.assign(sup.ID(), topology, s.plan.Ports[0])
	s.push(sup)
	return s, sup, stop
}

func (s *site) awaitDeath(sup *Supervisor, want string) {
	s.t.Helper()
	s.until("a death for memory: "+want, func() bool {
		deaths := sup.board.deaths(sup.ID(), time.Since(sup.origin))
		return len(deaths) > 0 && strings.HasPrefix(deaths[0].Why, monitor.OutOfMemory) && strings.Contains(deaths[0].Why, want)
	})
}

func TestTheKernelKillsAWorkerAtItsLimit(t *testing.T) {
	t.Parallel()
	site, _, stop := limitedSite(t, map[string]any{config.StormCgroupMemoryEnforcementEnable: true})
	id, pid := site.oneWorker(true)
	group := groupOf(t, pid, "memory")
	if filepath.Base(group) != id || len(strings.Fields(control(group, "cgroup.procs"))) != 2 || control(group, "memory.limit_in_bytes") != strconv.Itoa(192<<20) {
		t.Fatalf("%s has the processes %q and the limit %s", group, control(group, "cgroup.procs"), control(group, "memory.limit_in_bytes"))
	}
	stop()
	sup, _ := site.start(standbyned)
	if _, same := site.oneWorker(true); same != pid || sup.groups.Fault() != "" {
		t.Fatalf("after a restart the worker is %d, not %d, and the fault is %q", same, pid, sup.groups.Fault())
	}
	site.tell("greedy", true)
	site.awaitDeath(sup, "out-of-memory killer; its limit is 192 MB")
	site.tell("greedy", false)
	site.oneWorker(true, pid)
	site.until("the group is removed", func() bool { return !fileExists(group) })
}

func TestTheSupervisorStopsAWorkerFarOverItsLimit(t *testing.T) {
	t.Parallel()
	site, sup, _ := limitedSite(t, map[string]any{config.StormSupervisorHardMemoryLimitOverageMb: int64(0)})
	site.oneWorker(true)
	site.tell("greedy", true)
	site.awaitDeath(sup, "with a limit of 192 MB")
	site.tell("greedy", false)
}

// The test is not parallel, because its whole process enters the container's group.
func TestAWorkerIsStoppedBeforeItsContainerRunsOutOfMemory(t *testing.T) {
	s := newSite(t, 1, map[string]any{})
	outside := groupOf(t, os.Getpid(), "memory")
	group := filepath.Join(outside, "gust-test-"+rand.Text())
	set := func(dir, file, value string) { s.ok(os.WriteFile(filepath.Join(dir, file), []byte(value), 0o600)) }
	s.ok(os.Mkdir(group, 0o700))
	t.Cleanup(func() {
		for pid := range strings.FieldsSeq(control(group, "cgroup.procs")) {
			_ = os.WriteFile(filepath.Join(outside, "cgroup.procs"), []byte(pid), 0o600) // It may have ended.
		}
		s.until("the removal of the group", func() bool { return os.Remove(group) == nil })
	})
	set(group, "memory.limit_in_bytes", "900M")
	set(group, "cgroup.procs", strconv.Itoa(os.Getpid()))
	sup, _ := s.start(func(cfg *Config) {
		patient(cfg)
		cfg.InContainer = true
	})
	s.Nimbus.submit(topology, nil)
	s.assign(sup.ID(), topology, s.plan.Ports[0])
	s.push(sup)
	_, pid := s.oneWorker(true)
	s.tell("greedy", true)
	var deaths []monitor.Deaths
	s.until("the worker's end", func() bool {
		deaths = sup.board.deaths(sup.ID(), time.Since(sup.origin))
		return len(deaths) > 0
	})
	s.tell("greedy", false)
	if kills := control(group, "memory.oom_control"); !strings.Contains(deaths[0].Why, "its limit of 900 MB") || !strings.Contains(kills, "oom_kill 0") {
		t.Errorf("the worker %s, and the kernel reports %q", deaths[0].Why, kills)
	}
	s.oneWorker(true, pid)
}

func TestWorkersAreThrottled(t *testing.T) {
	t.Parallel()
	for up, conf := range map[string]map[string]any{
		"..": {config.SupervisorCpuCapacity: 20.0},
		".":  {config.StormWorkerCgroupCpuLimit: int64(20), config.GustWorkerCgroupCpuCap: true},
	} {
		site, _, _ := limitedSite(t, conf)
		_, pid := site.oneWorker(true)
		group := filepath.Join(groupOf(t, pid, "cpu"), up)
		throttled := func() int {
			n, _ := strconv.Atoi(regexp.MustCompile(`nr_throttled (\d+)`).FindStringSubmatch(control(group, "cpu.stat"))[1])
			return n
		}
		before := throttled()
		site.tell("busy", true)
		site.until("the kernel throttles "+group, func() bool { return throttled() > before+3 })
		site.tell("busy", false)
		if quota := control(group, "cpu.cfs_quota_us"); quota != "20000" {
			t.Errorf("%s has the quota %s", group, quota)
		}
	}
}

func TestAWarmStandbyJVMHasAGroupOfItsOwn(t *testing.T) {
	t.Parallel()
	site, _, _ := limitedSite(t, map[string]any{config.GustWorkerTwinEnabled: true, config.StormWorkerCgroupCpuLimit: int64(200)})
	_, worker := site.oneWorker(true)
	var id string
	var pid int
	site.until("a standby JVM runs", func() bool {
		for id, pid = range site.standbys() {
			return filepath.Base(groupOf(t, pid, "cpu")) == id
		}
		return false
	})
	if shares := control(groupOf(t, pid, "cpu"), "cpu.shares"); shares != "20" {
		t.Errorf("it waits with %s shares", shares)
	}
	site.ok(syscall.Kill(worker, syscall.SIGKILL))
	if _, next := site.oneWorker(true, worker); control(groupOf(t, next, "cpu"), "cpu.shares") != "200" {
		t.Errorf("the next worker has %s shares", control(groupOf(t, next, "cpu"), "cpu.shares"))
	}
}
