// SPDX-License-Identifier: Apache-2.0

// Package copies has what a task with copies works out: who gets a tuple, which keys are hot, and the total of what several have emitted.
//
// It is pure: worker/executor moves the tuples, federation/balance chooses the routes. It is Aurora's box splitting, and stands for nothing in Storm.
package copies
