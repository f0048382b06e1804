// SPDX-License-Identifier: Apache-2.0

// Package edges carries the bytes of a dataflow's edges through a site's gateway. It stores nothing and interprets nothing, so a gateway
// that is lost with its disk only breaks connections. The workers at both ends keep the positions.
//
// A worker that reads an edge connects to its gateway. That opens a stream to the site of the edge's outbox, whose gateway connects to the
// worker that has the outbox's task at present. Both gateways check against the topology's plan that the edge joins these two sites.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package edges
