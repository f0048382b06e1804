// SPDX-License-Identifier: Apache-2.0

// Package journal is an append-only log, stored in files of about 64 MiB. The state store, the replica store
// and the gateway's buffers and named streams use it. It treats a record's body as opaque, and labels it with a
// tag that the caller chooses. Storm has no equivalent.
//
// A record is durable once [Journal.Sync] has returned for its end position. Records become durable in order,
// and concurrent callers of Sync share one fsync. [Open] distinguishes two kinds of unreadable data. A tail
// that never became durable was torn by a crash, and is cut off. Data that had been durable is damaged: it
// stays, [Journal.Read] reports it with its file and offset, and reading continues after it.
//
// Its files are managed with internal/disk/wal, like those of the embedded ZooKeeper server and of Nimbus's blob store.
//
// # Format
//
// All numbers are little-endian. A position counts the bytes of all records since the journal began.
//
// A file is named journal-<number as 16 hex digits>. It begins with a header of 64 bytes: the magic "GUSTJRNL",
// u32 version, u32 header size, u64 position of the first record, 36 zero bytes, and the u32 CRC-32C of the
// preceding bytes.
//
// Each record consists of a head of 40 bytes, the body, and the same head again. The head holds the u32 CRC-32C
// of the rest of the head, the u32 CRC-32C of the body, the u64 position of the record, the u64 position up to
// which the journal was durable when the record was written, the u64 tag, and the u64 length of the body.
// Either head can replace the other if it is damaged, and the positions let a reader find the next record after
// damage.
//
// The file "mark" holds "GUSTMARK", the u64 position up to which the journal is durable, u32 version, and the
// u32 CRC-32C of the preceding bytes. It is rewritten after each fsync but is never synced itself, so a power
// loss may leave an older mark. The records' heads then show how far the journal was durable.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package journal
