// SPDX-License-Identifier: Apache-2.0

// Package multilang compares what a child is told by gust with what it is told by Storm's own classes and by Storm's worker.
package multilang
