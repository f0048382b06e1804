// SPDX-License-Identifier: Apache-2.0

// Package statstest makes the statistics that workers write, for tests and benchmarks that have no workers.
package statstest
