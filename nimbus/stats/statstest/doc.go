// SPDX-License-Identifier: Apache-2.0

// Package statstest makes the statistics that workers write, for tests and benchmarks that have no workers.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package statstest
