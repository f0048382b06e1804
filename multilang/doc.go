// SPDX-License-Identifier: Apache-2.0

// Package multilang runs spouts and bolts as child processes. It is the parent's side of the multilang protocol, and corresponds
// to Storm's ShellBolt, ShellSpout and ShellProcess.
//
// An executor's goroutine drives a Bolt or Spout, whose Run owns the child process and the goroutines that serve it. The child's
// messages arrive as Batches on a channel on which the executor selects. Batch.Apply carries them out by calling the
// component.Runner on the executor's goroutine. DESIGN.md describes the flow.
//
// Package component implements the child's side. Inboxes, acking and the network belong to the worker.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package multilang
