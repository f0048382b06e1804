// SPDX-License-Identifier: Apache-2.0

// Package discovery finds the state that a running Java topology keeps in ordinary fields, for "gust explain", "gust doctor" and Nimbus.
//
// It has the Java library analyse the topology's JARs as its workers would. None of the topology's code runs: its
// components are never deserialized, and its JARs are read as data and are on no class path.
package discovery
