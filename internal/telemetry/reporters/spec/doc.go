// SPDX-License-Identifier: Apache-2.0

// Package spec reads the entries of topology.metrics.reporters, and decides whether gust can run them. It is pure, so that Nimbus
// can use it to choose a component's engine. The package reporting runs the reporters.
package spec
