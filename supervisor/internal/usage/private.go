// SPDX-License-Identifier: Apache-2.0

// This file measures the memory that the end of a worker would free.

package usage

import (
	"fmt"
	"os"
	"strconv"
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
			walk(worker, main, below, func(pid int, _ process) { sums[worker] += privatePages(pid) * uint64(os.Getpagesize()) })
		}
	}
	return sums, nil
}

// privatePages returns 0 for a process that has ended.
func privatePages(pid int) uint64 {
	text, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/statm") // An empty text has no numbers.
	var size, resident, shared uint64
	if _, err := fmt.Sscan(string(text), &size, &resident, &shared); err != nil {
		return 0
	}
	return resident - min(resident, shared)
}
