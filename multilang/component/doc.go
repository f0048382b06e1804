// SPDX-License-Identifier: Apache-2.0

// Package component is the SDK for spouts and bolts in Go. The same component can run in two ways. As a separate program, it uses
// the multilang protocol and works with any Storm. Linked into a topology's binary, it runs inside gust's Go worker, where tuples
// pass between tasks as Go values.
//
// A component implements Spout or Bolt, and optionally Opener, Preparer, Flusher, Acker, Activator, CredentialsListener and
// Closer. Basic turns a function into a bolt that acks automatically. The methods of an instance are called by one goroutine at a
// time, and outputs may be used only within those calls.
//
// MainBolt and MainSpout are the main function of a program that consists of one component, and ServeBolt and ServeSpout are
// their testable parts. NewTopology declares a whole topology, which package program turns into a binary. Package componenttest
// tests components without a cluster.
//
// Whatever runs a component implements Runner and is chosen through Registry. The package does not depend on the worker, and
// package multilang is the other end of its pipes. It is the Go counterpart of storm.py and pystorm.
package component
