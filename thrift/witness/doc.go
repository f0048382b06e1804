// SPDX-License-Identifier: Apache-2.0

// Package witness implements the only call that gust's supervisors answer beside Storm's: whether they can reach another supervisor.
// Nimbus asks a witness before it declares a supervisor lost, because only the network path between the two may be broken.
//
// On the wire, the call has the form of Storm's isTopologyNameAllowed: a string is answered by a bool. The string is a supervisor's
// id and never an address, so a client cannot use the call to scan ports.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package witness
