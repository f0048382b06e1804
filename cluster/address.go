// SPDX-License-Identifier: Apache-2.0

// This file notes the addresses of supervisors that are not where they first were. Storm has no counterpart.

package cluster

import (
	"maps"
	"strings"

	"github.com/gust-stream/gust/thrift/storm"
)

const addressMeta = "gust.address"

// SetAddress notes in a supervisor's entry that its address can change, and what it is now. The address tells the others that something
// has changed. They still find the supervisor by its host name, because it may be behind a NAT.
func SetAddress(info *storm.SupervisorInfo, address string) { setMeta(info, addressMeta, address) }

// Address returns what SetAddress has noted, or "".
func Address(info *storm.SupervisorInfo) string { return info.SchedulerMeta[addressMeta] }

// addressMark begins the entries that hold addresses in an assignment, as "MARK ADDRESS NODE". They are among its shared memory, with a
// size of 0, which Storm keeps and ignores.
const addressMark = addressMeta + " "

// SetAddresses replaces the addresses that an assignment notes for its nodes. It does not change the assignment's maps in place.
func SetAddresses(a *storm.Assignment, byNode map[string]string) {
	entries := map[string]float64{}
	maps.Copy(entries, a.TotalSharedOffHeap)
	maps.DeleteFunc(entries, func(key string, _ float64) bool { return strings.HasPrefix(key, addressMark) })
	for node, address := range byNode {
		entries[addressMark+address+" "+node] = 0
	}
	a.TotalSharedOffHeap = entries
}

// Addresses returns what SetAddresses has noted.
func Addresses(a *storm.Assignment) map[string]string {
	byNode := map[string]string{}
	for key := range a.TotalSharedOffHeap {
		rest, marked := strings.CutPrefix(key, addressMark)
		address, node, whole := strings.Cut(rest, " ")
		if marked && whole {
			byNode[node] = address
		}
	}
	return byNode
}
