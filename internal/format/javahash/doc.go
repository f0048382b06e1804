// SPDX-License-Identifier: Apache-2.0

// Package javahash computes the hash codes by which Storm's fields grouping chooses a task. Go workers and gateways use it, and the tests of
// worker/grouping compare it with Java.
package javahash
