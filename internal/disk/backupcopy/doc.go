// SPDX-License-Identifier: Apache-2.0

// Package backupcopy writes and checks the backup copies of files that have no checksum of their own. These are the files in
// Storm's formats, which localstate and nimbus/blobstore keep.
//
// A copy consists of the original's identity, a checksum of the content, and the content. The identity changes with each update of
// the original. An original that has the same identity but another checksum is therefore damaged, and a repair never undoes an
// update. A copy needs no sync, because one that a crash has torn fails its checksum and is written again.
//
// The files of zookeeper/server and the manifest of stateapi/shard contain checksums, so their backup copies need no envelope.
package backupcopy
