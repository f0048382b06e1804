// SPDX-License-Identifier: Apache-2.0

// Package ensemble runs Apache ZooKeeper's server as one member of the ensemble that storm.zookeeper.servers lists.
//
// An ensemble takes over the data of gust's single server if that server's host is listed first. Its member converts the data into a
// snapshot with a later epoch than an empty member has, and so wins any election in which it takes part. Empty members must not form a
// quorum without it. Therefore only the smallest majority at the head of the list may start empty, and the others wait until a quorum
// serves. The same rule applies to a new ensemble, so a member need not know which of the two cases it is in.
//
// The single server's files stay. They are current until the first quorum has formed, and [CheckSingle] refuses them afterwards.
package ensemble
