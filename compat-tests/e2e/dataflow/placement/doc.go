// SPDX-License-Identifier: Apache-2.0

// Package placement tests with real processes what happens when the tasks of a dataflow change places: moves, rebalances, and the loss of
// a machine with one replica and with two. It also takes the tutorial's job through every kind of failure. All its tests are tagged live.
package placement
