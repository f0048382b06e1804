// SPDX-License-Identifier: Apache-2.0

// This file encodes and decodes file headers, record heads and the mark.

package journal

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"strconv"
	"strings"

	"github.com/gust-stream/gust/stateapi"
)

const (
	version    = 1
	headerSize = 64
	headSize   = 40
	frameSize  = 2 * headSize // bytes that a record uses in addition to its body
	markSize   = 24

	headerMagic = "GUSTJRNL"
	markMagic   = "GUSTMARK"
	markName    = "mark"
	filePrefix  = "journal-"

	// unused is the start position in the header of a file that was created in advance and has no records yet.
	unused = ^uint64(0)
)

func castagnoli() *crc32.Table { return crc32.MakeTable(crc32.Castagnoli) } // the library caches the table

func update(crc uint32, b []byte) uint32 { return crc32.Update(crc, castagnoli(), b) }

func checksum(b []byte) uint32 { return crc32.Checksum(b, castagnoli()) }

func fileName(number uint64) string { return fmt.Sprintf("%s%016x", filePrefix, number) }

// fileNumber reads a file's number from its name.
func fileNumber(name string) (uint64, bool) {
	digits, ok := strings.CutPrefix(name, filePrefix)
	if !ok || len(digits) != 16 {
		return 0, false
	}
	n, err := strconv.ParseUint(digits, 16, 64)
	return n, err == nil
}

func newHeader(position uint64) []byte {
	b := make([]byte, headerSize)
	copy(b, headerMagic)
	binary.LittleEndian.PutUint32(b[8:], version)
	binary.LittleEndian.PutUint32(b[12:], headerSize)
	binary.LittleEndian.PutUint64(b[16:], position)
	binary.LittleEndian.PutUint32(b[60:], checksum(b[:60]))
	return b
}

// parseHeader returns the position of the file's first record. An unknown version gives a versionError and not
// ErrCorrupt, because such a file is not damaged.
func parseHeader(b []byte) (uint64, error) {
	switch {
	case len(b) < headerSize || string(b[:8]) != headerMagic:
		return 0, fmt.Errorf("not a journal header: %w", stateapi.ErrCorrupt)
	case binary.LittleEndian.Uint32(b[60:]) != checksum(b[:60]):
		return 0, fmt.Errorf("checksum of the header: %w", stateapi.ErrCorrupt)
	}
	if v := binary.LittleEndian.Uint32(b[8:]); v != version {
		return 0, &versionError{v}
	}
	return binary.LittleEndian.Uint64(b[16:]), nil
}

type versionError struct{ found uint32 }

func (e *versionError) Error() string {
	return fmt.Sprintf("journal of version %d, this program knows %d", e.found, version)
}

// head describes a record.
type head struct {
	body     uint32 // checksum of the body
	position uint64
	synced   uint64
	tag      uint64
	length   uint64
}

func (h head) end() uint64 { return h.position + frameSize + h.length }

func (h head) encode() [headSize]byte {
	var b [headSize]byte
	binary.LittleEndian.PutUint32(b[4:], h.body)
	binary.LittleEndian.PutUint64(b[8:], h.position)
	binary.LittleEndian.PutUint64(b[16:], h.synced)
	binary.LittleEndian.PutUint64(b[24:], h.tag)
	binary.LittleEndian.PutUint64(b[32:], h.length)
	binary.LittleEndian.PutUint32(b[:], checksum(b[4:]))
	return b
}

// parseHead decodes a record's head, and reports whether it is valid and describes a record between the
// positions least and limit.
func parseHead(b []byte, least, limit uint64) (head, bool) {
	h := head{
		body:     binary.LittleEndian.Uint32(b[4:]),
		position: binary.LittleEndian.Uint64(b[8:]),
		synced:   binary.LittleEndian.Uint64(b[16:]),
		tag:      binary.LittleEndian.Uint64(b[24:]),
		length:   binary.LittleEndian.Uint64(b[32:]),
	}
	if h.position < least || h.position >= limit || limit-h.position < frameSize || h.length > limit-h.position-frameSize {
		return head{}, false
	}
	return h, binary.LittleEndian.Uint32(b) == checksum(b[4:headSize])
}

func newMark(position uint64) []byte {
	b := make([]byte, markSize)
	copy(b, markMagic)
	binary.LittleEndian.PutUint64(b[8:], position)
	binary.LittleEndian.PutUint32(b[16:], version)
	binary.LittleEndian.PutUint32(b[20:], checksum(b[:20]))
	return b
}

// parseMark returns the position in a mark, or 0 if the mark is missing or torn.
func parseMark(b []byte) uint64 {
	if len(b) != markSize || string(b[:8]) != markMagic || binary.LittleEndian.Uint32(b[20:]) != checksum(b[:20]) {
		return 0
	}
	return binary.LittleEndian.Uint64(b[8:])
}
