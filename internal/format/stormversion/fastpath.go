// SPDX-License-Identifier: Apache-2.0

// This file says which releases the Java fast path knows.

package stormversion

// HasFastPath reports whether the workers of a release can use the fast path. The class FastTransport makes the same check.
func HasFastPath(release string) bool {
	v := Parse(release)
	return !v.Before(2, 4) && v.Before(2, 9)
}
