// SPDX-License-Identifier: Apache-2.0

// Package clusterview defines the calls with which Nimbus shows parts of the cluster state to users who may not read ZooKeeper: the events,
// the keyed states and the gateway's report. Nimbus leaves out the topologies that the caller may not see.
package clusterview
