// SPDX-License-Identifier: Apache-2.0

// Package topologytest generates valid and invalid topologies with configurations, in a JSON form that compat-tests/parity/topology
// passes to Storm's own classes. It compares the results of package topology with Storm's, which are recorded in
// topology/testdata. Only tests use it.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package topologytest
