// SPDX-License-Identifier: Apache-2.0

// Package blobs is a client of the blob store of a Nimbus, gust's or Apache Storm's, for "storm blobstore".
package blobs
