// SPDX-License-Identifier: Apache-2.0

// Package cleanup removes what is no longer needed: the blobs and znodes of ended topologies, old uploads, old history entries,
// abandoned transfers, and the inventories of supervisors that have been gone for long. It finds leftovers by listing them, so the
// next round completes a cleanup that a crash has interrupted.
package cleanup
