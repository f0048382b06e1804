// SPDX-License-Identifier: Apache-2.0

// Package failurelog logs an operation that keeps failing once, and then logs its recovery, instead of logging every attempt.
package failurelog
