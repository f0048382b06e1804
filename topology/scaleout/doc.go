// SPDX-License-Identifier: Apache-2.0

// Package scaleout decides how an overloaded bolt task spreads its tuples over its helper instances, which configuration keys
// and commands call copies. Storm has no counterpart. See docs/develop/hot-keys.md.
//
// Workers write a [Measure] for each such task to the cluster state. Nimbus turns the measures into [Routes], at an operator's
// [Request] or by the automatic policy in [Trend], and the workers' routers (worker/internal/helpers) follow them. No route can make a
// result wrong, because the instances' results are merged whichever instance executes a tuple.
//
// The package is pure.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package scaleout
