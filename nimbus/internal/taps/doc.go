// SPDX-License-Identifier: Apache-2.0

// Package taps answers "gust tap". It checks that a component can be sampled, asks the supervisors of its workers, and merges their answers.
// It stores nothing, and has no background job. Package internal/control/tap describes the whole path.
package taps
