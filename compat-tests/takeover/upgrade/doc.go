// SPDX-License-Identifier: Apache-2.0

// Package upgrade tests that users can move from a release of gust to today's build: the data that a release has stored opens, and the
// daemons can be replaced one by one while workers run.
//
// Each testdata/COMMIT.tar.gz holds the local directories of three sites as the binary of that commit left them. From 0.2.0 on, it also
// holds the checkpoint of a dataflow, a site with keyed state from Java bolts, some of it with expiry, and exports of that. From 0.3.0 on,
// it holds field state, Trident state, a history of versions, a drain and bounds for autoscaling. From 0.4.0 on, it holds a snapshot of
// fields in pieces, joined sites with their throwaway keys, an updated multi-site topology, the mirrors of a standby gateway, and an export of
// several sites. From 0.5.0 on, it holds a set and a concurrent map that are kept by key, the daemons' claims, accepted keys of sites, and the
// members of an ensemble. From 0.6.0 on, it holds kept maps with objects, lists and long strings as keys, a kept path and view, regional
// components with a conf for each site, and a stale replica. From 0.7.0 on, it holds a kept lambda, a gap in a state, and a gateway's
// ledger of delivered tuples. The function record in record_test.go says how they came about, and scripts/record-release runs it. An archive is
// never written again or removed.
//
// The archives lack Go programs and Python packages, so programs_test.go lets each release submit them anew.
//
// It holds tests only.
package upgrade
