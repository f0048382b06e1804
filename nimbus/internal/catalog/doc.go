// SPDX-License-Identifier: Apache-2.0

// Package catalog keeps the local blob store consistent with the list of blobs in the cluster state, and runs the store's
// maintenance.
//
// The cluster state decides which blobs exist. A new blob is stored before it is registered, and a deleted blob is unregistered
// before its file is removed. A crash between either pair of steps leaves an unregistered file, which [Catalog.Reconcile] deletes at
// the next start if it is a topology's, or if the cluster state records its deletion. It deletes nothing if the cluster state is empty,
// because that suggests that the cluster state was lost. Package blobsync copies blobs between Nimbuses.
package catalog
