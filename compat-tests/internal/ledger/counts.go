// SPDX-License-Identifier: Apache-2.0

// This file reads the ledgers of the topology Updated.

package ledger

import "strings"

// Counts returns how often each number was counted, according to the states with which the tasks of a bolt have begun in the topology
// with an id. begun is the number of those tasks.
func (b Book) Counts(bolt, topologyID string) (counts map[string]string, begun int) {
	counts, tasks := map[string]string{}, map[int]bool{}
	for _, line := range b.Verb(bolt, "has") {
		if line.Cells[0] != topologyID || tasks[line.Task] {
			continue
		}
		tasks[line.Task] = true
		for entry := range strings.SplitSeq(line.Cells[1], ",") {
			if number, count, ok := strings.Cut(entry, ":"); ok {
				counts[number] += count // Two tasks with the same number give a count that is not 1.
			}
		}
	}
	return counts, len(tasks)
}
