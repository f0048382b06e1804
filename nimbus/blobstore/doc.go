// SPDX-License-Identifier: Apache-2.0

// Package blobstore keeps Nimbus's blobs (topology JARs, code, confs and users' files) in a local directory. It uses the layout of
// Storm's LocalFsBlobStore, so that each can open what the other wrote.
//
// A blob has two files, blobs/<bucket>/data_<key>/data and blobs/<bucket>/meta_<key>/data. The bucket is the absolute value of Java's
// String.hashCode of the prefixed key, modulo 1024. The version of a blob is the CRC-32C of its content, and is cached.
//
// Writes are atomic: the content goes to a temporary file, which is synced and renamed, and then its directories are synced. The
// small blobs of a submit go through a journal instead, which needs only one sync (journal.go). A checksum distinguishes damage from
// an update (seal.go), and a damaged file is repaired from a backup copy (backup.go). Access rights and the cluster state are left to
// the caller.
//
// The journal is a single file, written with internal/disk/wal. Unlike a stateapi/journal, it is reset as a whole, and a Put can take back a
// record that is already durable.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package blobstore
