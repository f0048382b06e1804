// SPDX-License-Identifier: Apache-2.0

// Package backoff computes the exponentially growing delay between attempts.
//
// It neither waits nor keeps state, so pure packages can use it too. Each caller counts its own failures and decides when the
// count starts again.
package backoff
