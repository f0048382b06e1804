// SPDX-License-Identifier: Apache-2.0

// Package straggler finds executors that hold their component up: slower than their siblings, or given more to do. It is pure: a
// [Watch] is handed what executors reported and answers which of them straggle, and why. It reads no clock and decides
// nothing about moves.
//
// # What counts
//
// An executor's executions within the last minute are compared with those of its siblings, the other executors of its component. It
// straggles when it is busy most of the time and either
//
//   - a tuple takes it twice as long as siblings on other supervisors, while it gets no more of them: [SlowMachine], where a move helps; or
//     [HeavyTuples] where its neighbours on the supervisor are as fast as their own siblings, or where it was as slow on another one; or
//   - it gets half as many tuples again as they do: [MoreTuples].
//
// It must do so at [looks] readings in a row, and be well at as many before it counts as cured. What a worker does in its first minute does
// not count: a JVM compiles then. A spout never straggles here: its statistics do not say how long it works.
//
// Storm has nothing like it.
package straggler
