// SPDX-License-Identifier: Apache-2.0

// Package sealed lets package dataflow hand a graph to package dataflowtest without making the graph's type part of the public API.
package sealed
