// SPDX-License-Identifier: Apache-2.0

// Package histogram counts durations in fixed buckets. Recording one takes two atomic additions, no lock and no allocation, so
// the daemons can time every call and commit. The package monitor exports the counts.
package histogram
