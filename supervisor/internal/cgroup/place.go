// SPDX-License-Identifier: Apache-2.0

package cgroup

// This file reads and writes the control files of one group, whose names and units differ between the versions.

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// place is a group's directory in one hierarchy. Version 2 has one hierarchy, and version 1 may have one for each controller.
type place struct {
	dir         string
	v2          bool
	controllers []string
}

const (
	// procsFile lists a group's processes. Writing a pid to it moves that process into the group.
	procsFile = "cgroup.procs"
	// period is the interval of the CPU quota in microseconds, so one percent of a core is period/100.
	period = 100_000
)

func (p place) child(name string) place {
	return place{filepath.Join(p.dir, name), p.v2, p.controllers}
}

func (p place) parent() place { return p.child("..") }

func (p place) has(controller string) bool { return slices.Contains(p.controllers, controller) }

// choose returns the text for the place's version.
func (p place) choose(v1, v2 string) string {
	if p.v2 {
		return v2
	}
	return v1
}

// read returns the content of a control file, or "" if it cannot be read.
func (p place) read(file string) string {
	text, _ := os.ReadFile(filepath.Join(p.dir, file))
	return strings.TrimSpace(string(text))
}

func (p place) number(file string) (int64, bool) {
	n, err := strconv.ParseInt(p.read(file), 10, 64)
	return n, err == nil
}

// write never creates the file, so that a directory that is not a group is noticed.
func (p place) write(file string, value any) error {
	f, err := os.OpenFile(filepath.Join(p.dir, file), os.O_WRONLY|os.O_TRUNC, 0)
	if err != nil {
		return err
	}
	_, err = fmt.Fprint(f, value)
	return errors.Join(err, f.Close())
}

// writeIfPresent is write for a file that some kernels do not have.
func (p place) writeIfPresent(file string, value any) error {
	if err := p.write(file, value); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// apply sets those limits whose controllers the place has.
func (p place) apply(l limits) (err error) {
	if p.has(cpuController) {
		weight := min(max(l.weight, 1), 10_000)
		if !p.v2 {
			weight = min(max(l.weight, 2), 1<<18)
		}
		err = errors.Join(p.write(p.choose("cpu.shares", "cpu.weight"), weight), p.setQuota(l.quota))
	}
	if p.has(memoryController) {
		err = errors.Join(err, p.setMemory(l.kernelMB))
	}
	return err
}

// setQuota caps the group at a percentage of one core, or lifts the cap if percent is not positive.
func (p place) setQuota(percent int64) error {
	quota := percent * period / 100
	switch {
	case percent <= 0:
		return p.writeIfPresent(p.choose("cpu.cfs_quota_us", "cpu.max"), p.choose("-1", "max"))
	case p.v2:
		return p.write("cpu.max", fmt.Sprint(quota, " ", period))
	}
	// Version 1 refuses a quota above that of an ancestor, which then is the limit anyway.
	for above := p.parent(); ; above = above.parent() {
		length, ok := above.number("cpu.cfs_period_us")
		if !ok || length <= 0 {
			break
		}
		if limit, _ := above.number("cpu.cfs_quota_us"); limit > 0 {
			quota = min(quota, limit*period/length)
		}
	}
	return errors.Join(p.write("cpu.cfs_period_us", period), p.write("cpu.cfs_quota_us", quota))
}

// setMemory limits memory and swap together, or lifts the limit if mb is 0.
func (p place) setMemory(mb int64) error {
	limit, swap := p.choose("-1", "max"), "max"
	if mb > 0 {
		limit, swap = strconv.FormatInt(mb<<20, 10), "0"
	}
	if p.v2 {
		return errors.Join(p.write("memory.max", limit), p.writeIfPresent("memory.swap.max", swap))
	}
	// The limit with swap may never be the lower of the two. It is therefore written first for a raise, and last for a cut.
	const withSwap = "memory.memsw.limit_in_bytes"
	_ = p.write(withSwap, limit)
	return errors.Join(p.write("memory.limit_in_bytes", limit), p.writeIfPresent(withSwap, limit))
}

// inheritCpuset copies the parent's CPUs and memory nodes. In version 1, a new group has none and accepts no process.
func (p place) inheritCpuset() (err error) {
	for _, file := range []string{"cpuset.cpus", "cpuset.mems"} {
		if value := p.parent().read(file); !p.v2 && value != "" && p.read(file) == "" {
			err = errors.Join(err, p.write(file, value))
		}
	}
	return err
}

// kills returns how many of the group's processes the kernel has killed for lack of memory.
func (p place) kills() int64 {
	n, _ := field(filepath.Join(p.dir, p.choose("memory.oom_control", "memory.events")), "oom_kill")
	return n
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
