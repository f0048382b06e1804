// SPDX-License-Identifier: Apache-2.0

// This file declares the kind of event that the resource-aware scheduler causes.

package cluster

// TopologyEvicted reports that a topology has lost its workers to one that ranks higher.
const TopologyEvicted EventKind = "evicted"
