// SPDX-License-Identifier: Apache-2.0

// Package inspect declares the operations with which users look into keyed states and repair them, from any machine.
//
// They travel over internal/state/relay, in two steps. A client asks Nimbus for one of the operations in site.go. Their scope is only a
// selection: an empty owner stands for any owner, and for some an empty topology stands for all. Nimbus finds the states that match,
// leaves out those that the caller may not use, and asks their supervisors for the operations in machine.go, which only Nimbus may
// request. Entries travel as bytes, and are decoded by the client (entries.go).
package inspect
