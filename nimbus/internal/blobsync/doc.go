// SPDX-License-Identifier: Apache-2.0

// Package blobsync replicates blobs between the Nimbuses of a site, gust's and Storm's. Every Nimbus keeps a replica of every blob. The
// package does nothing until nimbus.seeds has several entries or a second Nimbus appears.
//
// The cluster state lists each blob with the number of its latest version and with its holders. The invariant is that a Nimbus
// registers as a holder only of content that it has stored durably, and only while that version is the latest. A round has three steps:
//
//  1. Survey. The local blobs are compared with the cluster state. This Nimbus registers for those that are current, and withdraws
//     from the others. Only keys that are new or unsettled are read, unless a blob was updated, a Nimbus has joined, or
//     nimbus.code.sync.freq.secs have passed.
//  2. Fetch. The other blobs are downloaded from their holders with Storm's own calls. A download is stored only if the cluster state
//     still names its version, and is registered afterwards. A crash between the two leaves a replica that the next survey registers.
//     A slow download continues during the following rounds.
//  3. Prune. A standby deletes a blob that is not listed, but only on evidence that it was deleted on purpose (prune.go).
//
// The leader runs the same rounds, so it gets the blobs that it lacks as soon as a holder returns. It then reloads its model.
// diverged.go says what it does with a differing replica while no holder runs.
package blobsync
