// SPDX-License-Identifier: Apache-2.0

package cgroup

// This file tests version 2 against a directory that imitates it, and the decisions that need no kernel.

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
)

func manager(t *testing.T, more config.Conf) *Manager {
	t.Helper()
	conf, err := config.Builtin()
	testbed.Must(t, err)
	conf[config.StormResourceIsolationPluginEnable] = true
	return New(config.Merge(conf, more), zap.NewNop())
}

// imitation is a version 2 hierarchy made of ordinary files. Like the kernel, it gives each new directory its control files.
type imitation struct {
	*testing.T
	mount, proc string
}

// imitate returns a manager whose process is in the group own, which has the given controllers.
func imitate(t *testing.T, own, controllers string, conf config.Conf) (*Manager, imitation) {
	t.Helper()
	v2 := imitation{t, filepath.Join(t.TempDir(), "cgroup root"), t.TempDir()}
	m := manager(t, conf)
	m.kernel = kernel{proc: v2.proc, rmdir: os.RemoveAll, mkdir: func(dir string) error {
		err := os.Mkdir(dir, 0o755)
		if err != nil {
			return err
		}
		for file, text := range map[string]string{
			"cgroup.controllers": controllers, "cgroup.subtree_control": "", "cgroup.procs": "", "cgroup.type": "domain", "cpu.weight": "100",
			"cpu.max": "max 100000", "memory.max": "max", "memory.swap.max": "max", "memory.current": "0", "memory.events": "oom 0\noom_kill 0",
		} {
			err = errors.Join(err, os.WriteFile(filepath.Join(dir, file), []byte(text+"\n"), 0o600))
		}
		return err
	}}
	dir := v2.mount
	for name := range strings.SplitSeq(own, "/") {
		dir = filepath.Join(dir, name)
		testbed.Must(t, m.kernel.mkdir(dir))
	}
	v2.set(own+"/cgroup.procs", strconv.Itoa(os.Getpid()))
	v2.enter("self", own)
	mounts := "22 1 8:1 / / rw - ext4 /dev/sda1 rw\n30 22 0:26 / " + strings.ReplaceAll(v2.mount, " ", `\040`) + " rw shared:4 - cgroup2 cgroup2 rw\n"
	testbed.Must(t, os.WriteFile(filepath.Join(v2.proc, "self", "mountinfo"), []byte(mounts), 0o600))
	return m, v2
}

func (v imitation) enter(pid, group string) {
	testbed.Must(v.T, os.MkdirAll(filepath.Join(v.proc, pid), 0o755), os.WriteFile(filepath.Join(v.proc, pid, "cgroup"), []byte("0::"+group+"\n"), 0o600))
}

func (v imitation) set(file, text string) {
	testbed.Must(v.T, os.WriteFile(filepath.Join(v.mount, file), []byte(text+"\n"), 0o600))
}

func (v imitation) want(files map[string]string) {
	v.Helper()
	for file, want := range files {
		if got := (place{dir: v.mount}).read(file); got != want {
			v.Errorf("%s has %q, want %q", file, got, want)
		}
	}
}

func TestVersion2FromStartToRemoval(t *testing.T) {
	t.Parallel()
	m, v2 := imitate(t, "/scope", "cpu memory", config.Conf{
		config.StormCgroupMemoryEnforcementEnable: true, config.StormCgroupMemoryLimitToleranceMarginMb: 8.0, config.GustWorkerCgroupCpuCap: true,
	})
	g := m.Create("w", Request{MemoryMB: 120, CPU: 50, Standby: true})
	v2.want(map[string]string{
		"scope/supervisor/cgroup.procs": strconv.Itoa(os.Getpid()), "scope/storm/cgroup.subtree_control": "+memory", "scope/storm/cpu.max": "400000 100000",
		"scope/storm/w/memory.max": strconv.Itoa(256 << 20), "scope/storm/w/memory.swap.max": "0", "scope/storm/w/cpu.weight": "5",
		"scope/storm/w/cpu.max": "50000 100000",
	})
	g.Limit(Request{MemoryMB: 376, CPU: 50})
	v2.want(map[string]string{"scope/storm/w/memory.max": strconv.Itoa(512 << 20), "scope/storm/w/cpu.weight": "50"})

	// The first thing that the process does is to look for itself in the group.
	process, err := g.Start("/bin/sh", []string{"sh", "-c", `read -r pid <"$0"; test "$pid" = $$`, filepath.Join(v2.mount, "scope/storm/w/cgroup.procs")},
		&os.ProcAttr{Sys: &syscall.SysProcAttr{Setsid: true}})
	testbed.Must(t, err)
	if state, err := process.Wait(); err != nil || !state.Success() || !g.Pids()[process.Pid] {
		t.Errorf("the process ran before it was in its group: %v, %v", state, err)
	}
	if _, err := g.Start(filepath.Join(v2.mount, "missing"), nil, &os.ProcAttr{Sys: &syscall.SysProcAttr{}}); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a missing program gives %v", err)
	}
	if why := g.Killed() + m.Fault(); why != "" {
		t.Error(why)
	}
	v2.set("scope/storm/w/memory.events", "oom 3\noom_kill 1")
	if why := g.Killed(); !strings.Contains(why, "512 MB") {
		t.Errorf("a kill is described as %q", why)
	}
	testbed.Must(t, g.Remove(), g.Remove())
	if exists(filepath.Join(v2.mount, "scope/storm/w")) {
		t.Error("the group remains")
	}
}

func TestTheGroupOfThePackagedUnitIsPreferred(t *testing.T) {
	t.Parallel()
	m, v2 := imitate(t, "/slice/unit", "cpu memory", config.Conf{config.StormWorkerCgroupCpuLimit: int64(70)})
	testbed.Must(t, m.kernel.mkdir(filepath.Join(v2.mount, "slice", delegated)))
	m.Create("w", Request{MemoryMB: 100, CPU: 10})
	v2.want(map[string]string{
		"slice/gust-workers/storm/w/cpu.weight": "70", "slice/gust-workers/storm/w/cpu.max": "max", "slice/gust-workers/storm/w/memory.max": "max",
		"slice/unit/cgroup.subtree_control": "",
	})
}

func TestAdoption(t *testing.T) {
	t.Parallel()
	m, v2 := imitate(t, "/scope", "cpu memory", nil)
	testbed.Must(t, m.kernel.mkdir(filepath.Join(v2.mount, "stock")), m.kernel.mkdir(filepath.Join(v2.mount, "stock", "w")))
	v2.set("stock/w/memory.events", "oom_kill 2")
	v2.enter("41", "/stock/w")
	g := m.Find("w", 41)
	g.Limit(Request{CPU: 30})
	v2.want(map[string]string{"stock/w/cpu.weight": "30"})
	if why := g.Killed() + m.Fault(); why != "" {
		t.Error(why)
	}
	m.Create("dead", Request{})
	testbed.Must(t, m.Find("dead", 0).Remove())
	if exists(filepath.Join(v2.mount, "scope/storm/dead")) {
		t.Error("the group of a dead worker remains")
	}
	v2.enter("42", "/scope")
	outside := m.Find("unlimited", 42)
	if why := m.Fault(); !strings.Contains(why, "worker unlimited: it was started without") {
		t.Errorf("a worker without a group gives the fault %q", why)
	}
	testbed.Must(t, outside.Remove())
	if m.Fault() != "" || !exists(filepath.Join(v2.mount, "scope")) {
		t.Errorf("after its end the fault is %q, or the group that it shared is gone", m.Fault())
	}
}

func TestFaultsNameTheirCause(t *testing.T) {
	t.Parallel()
	for want, conf := range map[string]config.Conf{
		"controller memory: it is not delegated":    nil,
		"which is not a cgroup hierarchy":           {config.StormCgroupHierarchyDir: t.TempDir()},
		"not a path inside the hierarchy":           {config.StormSupervisorCgroupRootdir: "../other"},
		"needs memory in storm.cgroup.resources":    {config.StormCgroupResources: []any{"cpu"}, config.StormCgroupMemoryEnforcementEnable: true},
		"memory.mb.limit needs memory in":           {config.StormCgroupResources: []any{"cpu"}, config.StormWorkerCgroupMemoryMbLimit: int64(512)},
		"cpu.limit needs cpu in":                    {config.StormCgroupResources: []any{"cpuset"}, config.StormWorkerCgroupCpuLimit: int64(50)},
		"controller memroy: the kernel has no such": {config.StormCgroupResources: []any{"cpu", "cpuacct", "memroy"}},
	} {
		if m, _ := imitate(t, "/scope", "cpu", conf); !strings.Contains(m.Fault(), want) {
			t.Errorf("the fault is %q, want %q", m.Fault(), want)
		}
	}
}

func TestUnusableValuesAreReported(t *testing.T) {
	t.Parallel()
	for want, conf := range map[string]config.Conf{
		"enforcement.enable must be true or false":      {config.StormCgroupMemoryEnforcementEnable: "true"},
		config.StormSupervisorHardMemoryLimitMultiplier: {config.StormSupervisorHardMemoryLimitMultiplier: "double"},
		config.StormSupervisorLowMemoryThresholdMb:      {config.StormSupervisorLowMemoryThresholdMb: "1G"},
		"a memory limit of -272 MB": {
			config.StormCgroupMemoryEnforcementEnable: true, config.StormCgroupMemoryLimitToleranceMarginMb: -500.0,
		},
	} {
		m, v2 := imitate(t, "/scope", "cpu memory", conf)
		m.Create("w", Request{MemoryMB: 100, CPU: 30})
		if v2.want(map[string]string{"scope/storm/w/cpu.weight": "30"}); !strings.Contains(m.Fault(), want) {
			t.Errorf("the fault is %q, want %q", m.Fault(), want)
		}
	}
	core, logs := observer.New(zap.WarnLevel)
	if m := New(config.Conf{config.StormResourceIsolationPluginEnable: "true"}, zap.New(core)); m != nil || logs.Len() != 1 {
		t.Errorf("a quoted switch gives the manager %v and the warnings %v", m, logs.All())
	}
}

func TestControllersWithoutLimitsAreNoFault(t *testing.T) {
	t.Parallel()
	if m, _ := imitate(t, "/scope", "cpu", config.Conf{config.StormCgroupResources: []any{"cpu", "cpuacct", "blkio", "pids"}}); m.Fault() != "" {
		t.Error(m.Fault())
	}
}

func TestTheQuotaOfTheBaseGroupIsLeftAlone(t *testing.T) {
	t.Parallel()
	for _, root := range []string{".", "/./", "a/.."} {
		m, v2 := imitate(t, "/scope", "cpu memory", config.Conf{config.StormSupervisorCgroupRootdir: root})
		m.Create("w", Request{CPU: 30})
		v2.want(map[string]string{"scope/cpu.max": "max 100000", "scope/w/cpu.weight": "30"})
		if !strings.Contains(m.Fault(), "supervisor.cpu.capacity needs a group of its own") {
			t.Errorf("%q gives the fault %q", root, m.Fault())
		}
	}
}

func TestWorkersThatShareMemoryAreJudgedTogether(t *testing.T) {
	t.Parallel()
	m, v2 := imitate(t, "/scope", "cpu memory", nil)
	testbed.Must(t, os.WriteFile(filepath.Join(v2.proc, "meminfo"), []byte("MemTotal: 9999999 kB\nMemAvailable: 512000 kB\n"), 0o600))
	a, b := m.Create("a", Request{MemoryMB: 72}), m.Create("b", Request{MemoryMB: 72})
	v2.set("scope/storm/a/memory.current", strconv.Itoa(1450<<20))
	v2.set("scope/storm/a/memory.stat", fmt.Sprintf("active_file %d\ninactive_file %d", 400<<20, 600<<20))
	if why := a.Overuse("t", 0, time.Now()); why != "used 450 MB with a limit of 200 MB while only 500 MB were free" {
		t.Errorf("alone: %q", why)
	}
	if why := b.Overuse("t", 100, time.Now()) + a.Overuse("t", 100, time.Now()); why != "" {
		t.Errorf("together: %q", why)
	}
}

func TestPolicy(t *testing.T) {
	t.Parallel()
	p := manager(t, nil).settings.policy
	for _, c := range []struct {
		usedMB, freeMB int64
		waited         time.Duration
		stop, waiting  bool
	}{
		{1000, 0, time.Hour, false, false},
		{3024, 9000, time.Hour, false, false},
		{3025, 9000, 0, true, false},
		{1001, 1024, 0, true, false},
		{1001, 1535, 30 * time.Second, false, true},
		{1001, 1535, 31 * time.Second, true, false},
		{1001, 1536, time.Hour, false, false},
	} {
		if why, waiting := p.decide(usage{c.usedMB, 1000, 1}, c.freeMB, c.waited); (why != "") != c.stop || waiting != c.waiting {
			t.Errorf("%+v: %q, %t", c, why, waiting)
		}
	}
}
