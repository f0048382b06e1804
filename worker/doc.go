// SPDX-License-Identifier: Apache-2.0

// Package worker is the Go worker: one process on one slot that runs executors of one topology without a JVM. A supervisor starts
// it with the arguments, directory, files and environment of a Java worker (package container), and monitors, kills and adopts it
// by the same rules.
//
// [Worker] hosts the executors. It reads the topology's files, determines what to run, sends heartbeats, and passes on changes to
// the activation, credentials, log levels and locations of other executors. An [Engine] runs the executors. [Main] is the whole
// process, and is called by "gust worker" and by a topology's own program.
//
// Nimbus chooses between Go and Java (see gust.topology.engines), and package multilang starts and stops child processes.
//
// The package corresponds to Storm's Worker, WorkerState, ReportError and LogConfigManager.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package worker
