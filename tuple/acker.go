// SPDX-License-Identifier: Apache-2.0

// This file chooses the acker of a tuple tree. Workers and gateways must agree on it with Storm.

package tuple

// AckerIndex returns which of n ackers tracks a tuple tree. It is Storm's fields grouping over the root id as a Java Long.
func AckerIndex(root int64, n int) int {
	hash := 31 + int32(root^int64(uint64(root)>>32))
	at := hash % int32(n)
	if at < 0 {
		at += int32(n)
	}
	return int(at)
}
