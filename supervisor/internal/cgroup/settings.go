// SPDX-License-Identifier: Apache-2.0

package cgroup

// This file reads the settings from Storm's keys, and derives the limits of one worker from them.

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/gust-stream/gust/config"
)

const (
	// managerClass is the value of storm.resource.isolation.plugin that asks for control groups.
	managerClass = "org.apache.storm.container.cgroup.CgroupManager"
	// defaultDir is Storm's default of storm.cgroup.hierarchy.dir.
	defaultDir = "/cgroup/storm_resources"
)

// The controllers that have limits.
const (
	cpuController    = "cpu"
	memoryController = "memory"
	cpusetController = "cpuset"
)

// otherControllers lists the remaining controllers of both versions, with those that only Storm and old kernels know.
const otherControllers = "blkio cpuacct debug devices dmem freezer hugetlb io misc net_cls net_prio ns perf_event pids rdma"

// settings holds the conf's values. CPU is in percent of a core.
type settings struct {
	dir, root   string
	controllers []string
	// capacity is the CPU of all workers together, and is not positive if that is unlimited.
	capacity int64
	// cpu and memoryMB replace what the scheduler assigns, unless they are 0.
	cpu, memoryMB int64
	// marginMB is added to a worker's assigned memory, and kernelMarginMB once more to the limit that the kernel enforces.
	marginMB, kernelMarginMB int64
	enforceMemory, capCPU    bool
	policy                   policy
	// unreadable names the values of the wrong type, which the conf's own checks let through. Their defaults apply.
	unreadable error
}

func settingsOf(conf config.Conf) settings {
	unreadable := checkBool(conf, config.StormCgroupMemoryEnforcementEnable)
	number := func(key string, def float64) float64 {
		if _, err := conf.RequireFloat(key); err != nil && conf[key] != nil {
			unreadable = errors.Join(unreadable, err)
		}
		return conf.Float(key, def)
	}
	whole := func(key string, def float64) int64 { return int64(math.Ceil(number(key, def))) }
	s := settings{
		dir:            conf.String(config.StormCgroupHierarchyDir, defaultDir),
		root:           conf.String(config.StormSupervisorCgroupRootdir, "storm"),
		controllers:    conf.Strings(config.StormCgroupResources),
		capacity:       whole(config.SupervisorCpuCapacity, 400),
		cpu:            whole(config.StormWorkerCgroupCpuLimit, 0),
		memoryMB:       whole(config.StormWorkerCgroupMemoryMbLimit, 0),
		marginMB:       whole(config.StormSupervisorMemoryLimitToleranceMarginMb, 128),
		kernelMarginMB: whole(config.StormCgroupMemoryLimitToleranceMarginMb, 0),
		enforceMemory:  conf.Bool(config.StormCgroupMemoryEnforcementEnable, false),
		capCPU:         conf.Bool(config.GustWorkerCgroupCpuCap, false),
		policy: policy{
			multiplier: number(config.StormSupervisorHardMemoryLimitMultiplier, 2),
			overageMB:  whole(config.StormSupervisorHardMemoryLimitOverageMb, 2024),
			lowMB:      whole(config.StormSupervisorLowMemoryThresholdMb, 1024),
			mediumMB:   whole(config.StormSupervisorMediumMemoryThresholdMb, 1536),
			grace:      time.Duration(whole(config.StormSupervisorMediumMemoryGracePeriodMs, 30000)) * time.Millisecond,
		},
	}
	s.unreadable = unreadable
	return s
}

func checkBool(conf config.Conf, key string) error {
	if _, ok := conf[key].(bool); !ok && conf[key] != nil {
		return fmt.Errorf("%s must be true or false without quotes", key)
	}
	return nil
}

// check names each setting that has no effect, because it is unreadable or its controller is not listed.
func (s settings) check() error {
	err := s.unreadable
	need := func(set bool, key, controller string) {
		if set && !slices.Contains(s.controllers, controller) {
			err = errors.Join(err, fmt.Errorf("%s needs %s in %s", key, controller, config.StormCgroupResources))
		}
	}
	need(s.enforceMemory, config.StormCgroupMemoryEnforcementEnable, memoryController)
	need(s.memoryMB != 0, config.StormWorkerCgroupMemoryMbLimit, memoryController)
	need(s.capCPU, config.GustWorkerCgroupCpuCap, cpuController)
	need(s.cpu != 0, config.StormWorkerCgroupCpuLimit, cpuController)
	return err
}

// Request is what the scheduler has assigned to a worker.
type Request struct {
	// MemoryMB is the sum of on-heap and off-heap memory, and CPU is in percent of a core.
	MemoryMB, CPU int64
	// Standby is true for a warm standby JVM, which gives way to the workers while it loads.
	Standby bool
}

// limits holds the limits of one group. The kernel enforces kernelMB and quota unless they are 0, and the policy enforces memoryMB.
type limits struct {
	memoryMB, kernelMB int64
	weight, quota      int64
}

// standbyDivisor is how many times lower the weight of a warm standby JVM is than that of its worker.
const standbyDivisor = 10

func (s settings) limitsFor(r Request) limits {
	l := limits{memoryMB: cmp.Or(s.memoryMB, r.MemoryMB+s.marginMB), weight: cmp.Or(s.cpu, r.CPU)}
	if s.enforceMemory {
		l.kernelMB = l.memoryMB + s.kernelMarginMB
	}
	if s.capCPU {
		l.quota = l.weight
	}
	if r.Standby {
		l.weight /= standbyDivisor
	}
	return l
}
