// SPDX-License-Identifier: Apache-2.0

// Package engine decides which components of a topology run on Go workers and which on Java workers, and gives the reasons.
// Nimbus calls it at submission and stores the result in the topology's configuration, which the scheduler and the supervisors
// follow.
//
//   - [Decide] takes the configuration, the system topology and the JAR, and returns a [Plan].
//   - [ReadChild] returns the command of a component that runs as a child process: a ShellComponent, or a Java object whose class
//     extends Storm's ShellBolt or ShellSpout. Workers call it too.
//   - [PartialKeyFields] reads the only custom grouping that Go workers support.
//
// A component whose class extends ShellBolt runs on Go only if the class has no code that a Java worker would run; inspect.go has
// the rules. The package runs no Java and opens no file.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package engine
