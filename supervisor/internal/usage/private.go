// SPDX-License-Identifier: Apache-2.0

// This file measures the memory that the end of a worker would free.

package usage

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// Private returns the resident bytes of the workers with the given pids, without files and shared memory. It leaves out those that have ended.
func Private(pids []int) (map[int]uint64, error) {
	var m Meter
	if err := m.list(time.Now()); err != nil {
		return nil, fmt.Errorf("list the processes: %w", err)
	}
	below := m.below()
	sums := map[int]uint64{}
	for _, worker := range pids {
		if main, alive := m.known[worker]; alive {
			walk(worker, main, below, func(pid int, _ process) { sums[worker] += privateBytes(pid) })
		}
	}
	return sums, nil
}

// privateBytes returns 0 for a process that has ended.
func privateBytes(pid int) uint64 {
	text, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/statm") // An empty text has no numbers.
	var size, resident, shared uint64
	if _, err := fmt.Sscan(string(text), &size, &resident, &shared); err != nil {
		return 0
	}
	return (resident-min(resident, shared))*uint64(os.Getpagesize()) + heapFileBytes(pid)
}

// heapFileBytes returns the memory of a heap of Java's collector ZGC, which counts as shared because it is a file without a name.
func heapFileBytes(pid int) uint64 {
	const blockSize = 512
	const earlyFiles = 16 // The JVM creates its heap before it opens more files than this.
	for fd := range earlyFiles {
		path := fmt.Sprintf("/proc/%d/fd/%d", pid, fd)
		target, _ := os.Readlink(path) // The files of another user's process cannot be seen.
		if !strings.HasPrefix(target, "/memfd:java_heap") {
			continue
		}
		var stat syscall.Stat_t
		if err := syscall.Stat(path, &stat); err == nil {
			return uint64(stat.Blocks) * blockSize
		}
	}
	return 0
}
