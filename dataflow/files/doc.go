// SPDX-License-Identifier: Apache-2.0

// Package files reads and writes files in a dataflow, exactly once.
//
// [JSONLines], [CSV] and [Lines] read a file, the files of a directory and its subdirectories, or whatever a pattern of
// [path/filepath.Match] names. Each file is a split, and the offset of a bad record is its line number. Below a directory or a wildcard, names
// that begin with ".", "_" or "~$", or end in "~", ".tmp", ".part" or ".crdownload", are left out.
//
// A file may be compressed with gzip. It may be in UTF-8, UTF-16 or UTF-32, with any kind of line break, and with or without one at its end.
// Blank lines are skipped. A file may be appended to, renamed, rotated and compressed, and each of its records is still read once. A
// file with another first record than its predecessor at the same path is a new one. Any other edit halts the job.
//
// [Sink] writes files that appear when a checkpoint is committed.
//
// On a cluster, a task can run on any machine, so paths must be absolute and lead to the same files everywhere, for example on NFS.
package files
