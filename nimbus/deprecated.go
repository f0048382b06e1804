// SPDX-License-Identifier: Apache-2.0

// This file keeps the released names that the manual's words have replaced.

package nimbus

// BlobFacts is a former name.
//
// Deprecated: Use [BlobMetrics].
type BlobFacts = BlobMetrics

// BlobFacts is a former name.
//
// Deprecated: Use [Nimbus.BlobMetrics].
func (n *Nimbus) BlobFacts() BlobFacts {
	return n.BlobMetrics()
}

// Facts is a former name.
//
// Deprecated: Use [MetricsSnapshot].
type Facts = MetricsSnapshot

// Facts is a former name.
//
// Deprecated: Use [Nimbus.MetricsSnapshot].
func (n *Nimbus) Facts() Facts {
	return n.MetricsSnapshot()
}

// TopologyFacts is a former name.
//
// Deprecated: Use [TopologyMetrics].
type TopologyFacts = TopologyMetrics
