// SPDX-License-Identifier: Apache-2.0

// Command thriftgen turns thrift/storm.thrift into the Go package thrift/storm.
//
// It runs the system's Thrift compiler and then mends three things that the compiler cannot do for Storm's interface:
//
//   - Assignment has maps keyed by a list, which have no Go form; its generated code is dropped, and
//     thrift/storm/assignment.go, which is not generated, takes its place;
//   - a default of an empty map would turn a field into a pointer to a map, so such defaults are left out;
//   - heartbeat times are i32 in Storm 2 and i64 in Storm 3, so their readers take both, and their writers send both.
//
// Usage: thriftgen -idl thrift/storm.thrift -out thrift/storm.
package main
