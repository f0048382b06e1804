// SPDX-License-Identifier: Apache-2.0

// Package gust is the root of gust, a replacement for Apache Storm's daemons in one binary. Topologies that were built for Storm run
// unchanged, and gain replicated state, parallel recovery and federated sites. Components in Python and Go run without a JVM.
//
// To write a topology in Go, import multilang/component for its spouts and bolts, and program for its main function. Package dataflow
// builds exactly-once jobs. The binary is cmd/gust, and docs/internals/architecture.md describes the other packages.
//
// This package itself only holds the source that "gust new" copies into projects, because a package can embed only files below its own
// directory.
package gust
