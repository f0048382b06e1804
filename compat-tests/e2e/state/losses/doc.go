// SPDX-License-Identifier: Apache-2.0

// Package losses takes a machine away for good at each step of an update that rescales keyed state, and of its rollback, while tuples flow.
// The topology must run again by itself, with every tuple that was acked.
//
// It holds tests only.
package losses
