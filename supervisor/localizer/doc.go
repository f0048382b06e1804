// SPDX-License-Identifier: Apache-2.0

// Package localizer brings blobs from Nimbus to the supervisor's disk and keeps them current there.
//
// A slot asks for a topology with Localize and gets a Topology: the three topology blobs, the jar's resources, the
// dependencies and the user's blobs of topology.blobstore.map are then on disk, shared with the other slots of that
// topology or, for user blobs, of that owner. The slot gives them back with Release. While it holds them, the Localizer
// asks Nimbus for new versions every 30 seconds. A user blob without workerRestart is swapped in place; any other change
// is downloaded first, then offered to every slot that holds it as a Change, and put in place once all have agreed
// (their workers are stopped) or three minutes have passed. A new conf or code is offered only to the slots whose workers
// use what has changed in it (package confchange).
//
// Files on disk are never partial: a file is written under a temporary name in the supervisor's tmp directory, synced,
// and renamed; a topology blob counts only with its .version file, which is written last and removed first. Run begins
// by removing what a crash left unfinished. Blobs that nobody holds are removed when Nimbus no longer has them, else
// the least recently used first once the cache is above its size.
//
// A blob that is found on disk is checked before its first use, and again by Repair: a file against its version, which is its
// checksum, the resources against the jar, and an unpacked archive against its inventory. What is damaged is fetched again.
// The periodic check also notices when a blob in use, or one of its resources, has vanished.
//
// Nothing that comes in an archive is written outside its directory, and total size and number of entries are bounded. A symbolic
// link may point anywhere, as the interpreter of a Python virtual environment does, but the localizer never follows one that
// leads outside.
//
// The package does not talk Thrift: Nimbus is an interface of two methods, implemented by package supervisor. It
// replaces Storm's AsyncLocalizer, LocallyCachedTopologyBlob and LocalizedResource.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package localizer
