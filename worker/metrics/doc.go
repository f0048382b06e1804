// SPDX-License-Identifier: Apache-2.0

// Package metrics counts what executors do. It corresponds to Storm's BoltExecutorStats and SpoutExecutorStats, which reach
// Nimbus with heartbeats and supply the UI's statistics. It also corresponds to TaskMetrics and the metrics that components
// register, which go to metrics consumers, and through a [Reader] to metrics reporters.
//
// An [Executor] has a [Task] for each task. A task has an [Output] for each stream that it emits and an [Input] for each stream
// to which it subscribes. The executor's goroutine increments their counters, which any goroutine may read. [Executor.Render] and
// [Task.Collect] read them and keep all windows and rates on the reader's side, so counting costs one addition.
//
// As in Storm, only a sample of the events is counted, and each is weighted accordingly; see [Sampler]. The package reads no
// clock.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package metrics
