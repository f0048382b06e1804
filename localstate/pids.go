// SPDX-License-Identifier: Apache-2.0

package localstate

// This file reads the process ids that a worker leaves on disk.

import (
	"fmt"
	"slices"
	"strconv"
)

// Pids lists the pids in a worker's pids directory in ascending order, and ignores other names. A missing directory has none. The process of a
// listed pid may have ended, and another may have its number by now.
func Pids(dir string) ([]int, error) {
	names, err := readNames(dir)
	if err != nil {
		return nil, fmt.Errorf("read pids: %w", err)
	}
	var pids []int
	for _, name := range names {
		if pid, err := strconv.Atoi(name); err == nil && pid > 1 {
			pids = append(pids, pid)
		}
	}
	slices.Sort(pids)
	return pids, nil
}
