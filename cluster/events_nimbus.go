// SPDX-License-Identifier: Apache-2.0

// This file has the kinds of events about several Nimbuses.

package cluster

const (
	// NewLeader reports that a Nimbus has taken over from another.
	NewLeader EventKind = "new leader"
	// FewBlobReplicas reports that a topology was accepted although too few Nimbuses hold its blobs.
	FewBlobReplicas EventKind = "few blob replicas"
)
