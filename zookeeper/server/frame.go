// SPDX-License-Identifier: Apache-2.0

// This file defines version 1 of the file format. A file consists of a header and frames. Each frame is written at once, and holds a u32 magic,
// the u32 length of the payload, an i64 zxid, the u64 xxhash of the payload, the u64 xxhash of these 24 bytes, and the payload.

package server

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/cespare/xxhash/v2"
)

const (
	// formatVersion applies to all files in the directory. A reader refuses a newer version.
	formatVersion = 1

	logMagic   = "GUSTZKLG"
	snapMagic  = "GUSTZKSN"
	storeMagic = "GUSTZKST"
	markMagic  = "GUSTZKMK"

	fileHeader  = 32 // magic, u32 version, u32 zero, i64 zxid, u64 xxhash of these 24 bytes
	frameHeader = 32
	frameMagic  = 0x677a6631

	// maxFramePayload is the largest payload that a reader accepts. Writers stay far below it.
	maxFramePayload = 256 << 20
)

// appendSum appends the xxhash of b to b. Headers, the mark and the store's secret are protected in this way.
func appendSum(b []byte) []byte { return binary.BigEndian.AppendUint64(b, xxhash.Sum64(b)) }

// sumMatches reports whether b, which has at least 8 bytes, is a result of appendSum.
func sumMatches(b []byte) bool {
	return binary.BigEndian.Uint64(b[len(b)-8:]) == xxhash.Sum64(b[:len(b)-8])
}

func newFileHeader(magic string, zxid int64) []byte {
	b := append(make([]byte, 0, fileHeader), magic...)
	b = binary.BigEndian.AppendUint32(b, formatVersion)
	b = binary.BigEndian.AppendUint32(b, 0)
	return appendSum(binary.BigEndian.AppendUint64(b, uint64(zxid)))
}

// checkFileHeader returns the zxid in a file's header. It checks the version before the checksum, because a newer format may use another
// checksum.
func checkFileHeader(b []byte, magic string) (int64, error) {
	if len(b) < fileHeader {
		return 0, fmt.Errorf("header has %d bytes, not %d", len(b), fileHeader)
	}
	if string(b[:8]) != magic {
		return 0, fmt.Errorf("header starts with %q, not %q", b[:8], magic)
	}
	if v := binary.BigEndian.Uint32(b[8:]); v > formatVersion {
		return 0, &newerError{version: v}
	}
	if !sumMatches(b[:fileHeader]) {
		return 0, errors.New("header has a wrong checksum")
	}
	return int64(binary.BigEndian.Uint64(b[16:])), nil
}

// newerError reports a store that a later release has written.
type newerError struct{ version uint32 }

func (e *newerError) Error() string {
	return fmt.Sprintf("format version %d is newer than this build's %d", e.version, formatVersion)
}

// putFrameHeader fills the first bytes of frame, whose payload is already there.
func putFrameHeader(frame []byte, zxid int64) {
	payload := frame[frameHeader:]
	binary.BigEndian.PutUint32(frame, frameMagic)
	binary.BigEndian.PutUint32(frame[4:], uint32(len(payload)))
	binary.BigEndian.PutUint64(frame[8:], uint64(zxid))
	binary.BigEndian.PutUint64(frame[16:], xxhash.Sum64(payload))
	binary.BigEndian.PutUint64(frame[24:], xxhash.Sum64(frame[:24]))
}

type frameFault int

const (
	frameOK    frameFault = iota
	frameShort            // the file ends before the frame does
	frameBad              // the magic, the length or a checksum is wrong
)

// readFrame decodes the frame at the start of b. size includes the header.
func readFrame(b []byte) (payload []byte, size int, fault frameFault) {
	if len(b) < frameHeader {
		return nil, 0, frameShort
	}
	n := int(binary.BigEndian.Uint32(b[4:]))
	if binary.BigEndian.Uint32(b) != frameMagic || n > maxFramePayload || !sumMatches(b[:frameHeader]) {
		return nil, 0, frameBad
	}
	if n > len(b)-frameHeader {
		return nil, 0, frameShort
	}
	payload = b[frameHeader : frameHeader+n]
	if binary.BigEndian.Uint64(b[16:]) != xxhash.Sum64(payload) {
		return nil, 0, frameBad
	}
	return payload, frameHeader + n, frameOK
}

// findFrame returns the offset of the first intact frame in b.
func findFrame(b []byte) (int, bool) {
	magic := binary.BigEndian.AppendUint32(nil, frameMagic)
	for at := 0; ; at++ {
		i := bytes.Index(b[at:], magic)
		if i < 0 {
			return 0, false
		}
		at += i
		if _, _, fault := readFrame(b[at:]); fault == frameOK {
			return at, true
		}
	}
}
