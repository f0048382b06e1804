// SPDX-License-Identifier: Apache-2.0

// This file says which releases the Java fast path knows.

package stormversion

// HasFastPath reports whether the workers of a release try the fast path. Each of them probes whether its Storm has what that needs.
func HasFastPath(release string) bool {
	return !Parse(release).Before(2, 4)
}
