// SPDX-License-Identifier: Apache-2.0

// Package container runs worker processes: it builds a worker's command line, lays out its directory, starts it, detects
// its exit, kills all its processes, and finds it again after the supervisor was restarted.
//
// The main types:
//
//   - Command holds everything that decides a worker's command line; Command.Build is pure and returns what Apache Storm
//     would launch, without the log-writer process.
//   - Launcher starts workers and adopts running ones. Its Run watches all of them with one goroutine, bounds their
//     output files, and makes class-data archives.
//   - Worker is one worker process, started or adopted. Done reports its exit at once, even before its first heartbeat and
//     for adopted workers, because it relies on a pidfd and not on the age of a heartbeat.
//   - Archive is a class-data archive, which shortens the start of a JVM.
//
// # A worker outlives its supervisor
//
// A worker gets a session of its own, so no signal to the supervisor's terminal or group reaches it, and its standard
// output and error are the files worker.log.out and worker.log.err, opened for appending. They are files and not pipes
// because a pipe breaks with the supervisor and the worker's next print would end it. The supervisor bounds the files by
// making a compressed copy of a full one and truncating it in place, so the worker keeps its open file. Output in the
// microseconds between the copy and the truncation is lost. The files that log4j writes are not affected.
//
// # Which processes belong to a worker
//
// A pid on disk proves nothing. A process belongs to a worker if it is the process that was started (same pid and same
// start time), or descends from it, or is in its session and not older, or carries the worker's id in its environment or
// command line, or is listed in pids/, works in this supervisor's directories and is older than its entry. Signals go
// through pidfds whose process was checked after they were opened, so a recycled pid is never hit. Where workers run as
// other users, only processes of the worker's user count, and their descendants. With resource limits, every process in the
// worker's control group belongs to it too.
//
// # A standby JVM does not outlive its supervisor
//
// Twin is a warm standby JVM, a process that waits to become a worker (gust.worker.twin.enabled). It listens on a socket to
// its supervisor and exits with it. Until it is released, it has a directory and an id like a worker, but does not occupy the
// slot. Its main class is the launcher of the Java library, whose JAR is part of the binary so that no build needs a JDK.
//
// The package does not decide when to start or kill (package slot does) and does not fetch blobs (package localizer does).
//
// It replaces Storm's Container, BasicContainer, their launchers and LogWriter. Package supervisor calls it.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package container
