// SPDX-License-Identifier: Apache-2.0

// Package gust holds the source of the Python package and of the Go SDK, which "gust new" copies into projects. It is in the module's root
// because a package can embed only files below its own directory.
//
// Topologies do not import it. They use the packages multilang/component, program and dataflow.
package gust
