// SPDX-License-Identifier: Apache-2.0

// This file measures the memory that this process's control group has left.

package room

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/gust-stream/gust/internal/sys/cgroupdir"
)

const (
	// A tenth of the limit, up to maxMargin, is left for the heaps of the group's processes and for the page cache that they need.
	marginDivisor = 10
	maxMargin     = 1 << 30
	// noLimit is below the number by which version 1 says that there is no limit.
	noLimit = 1 << 62
)

// OfCgroup returns the memory that files on a tmpfs may still take in this process's control group and in the groups above it.
func OfCgroup() Space {
	own, err := OwnCgroup()
	if err != nil {
		return Space{}
	}
	return ofHierarchy(own.dir, own.v2)
}

// Cgroup is a control group with the memory controller.
type Cgroup struct {
	dir string
	v2  bool
}

// OwnCgroup returns the group in which this process is now.
func OwnCgroup() (Cgroup, error) {
	dir, v2, err := cgroupdir.Find("/proc", "self", "memory")
	return Cgroup{dir, v2}, err
}

// Memory returns the limit and the use of the nearest group that has a limit, which is a container's own. Both are 0 if none has one.
func (c Cgroup) Memory() (limit, used uint64) {
	for dir := c.dir; limit == 0 && isGroup(dir); dir = filepath.Dir(dir) {
		limit, used = memoryOf(dir, c.v2)
	}
	return limit, used
}

func ofHierarchy(dir string, v2 bool) Space {
	var tightest Space
	for ; isGroup(dir); dir = filepath.Dir(dir) {
		tightest = tightest.Tighter(ofGroup(dir, v2))
	}
	return tightest
}

func isGroup(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "cgroup.procs"))
	return err == nil && dir != filepath.Dir(dir)
}

// ofGroup returns the space below one group's limit.
func ofGroup(dir string, v2 bool) Space {
	limit, used := memoryOf(dir, v2)
	if limit == 0 {
		return Space{}
	}
	size := limit - min(limit/marginDivisor, maxMargin)
	return Space{Size: size, Free: size - min(size, used), Cgroup: true}
}

// memoryOf returns one group's limit and use, or zeros if it has no limit. The cache of files on disks counts as free, because the kernel
// reclaims it.
func memoryOf(dir string, v2 bool) (limit, used uint64) {
	files := struct{ limit, usage, statPrefix string }{"memory.limit_in_bytes", "memory.usage_in_bytes", "total_"}
	if v2 {
		files.limit = "memory.max"
		files.usage = "memory.current"
		files.statPrefix = ""
	}
	read := func(name string) string {
		text, _ := os.ReadFile(filepath.Join(dir, name)) // A group without the controller has no such files, and no limit.
		return string(text)
	}
	limit = number(read(files.limit))
	if limit == 0 || limit >= noLimit {
		return 0, 0
	}
	used = number(read(files.usage))
	// Only cgroup v2 reports the kernel's caches of directory entries and inodes.
	reclaimable := []string{files.statPrefix + "active_file", files.statPrefix + "inactive_file", "slab_reclaimable"}
	for line := range strings.Lines(read("memory.stat")) {
		name, value, _ := strings.Cut(line, " ")
		if slices.Contains(reclaimable, name) {
			used -= min(used, number(value))
		}
	}
	return limit, used
}

// number returns 0 for a text that is no number, such as "max".
func number(text string) uint64 {
	n, _ := strconv.ParseUint(strings.TrimSpace(text), 10, 64)
	return n
}
