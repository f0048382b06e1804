// SPDX-License-Identifier: Apache-2.0

// This file decodes the subset of Thrift's binary protocol that heartbeats use.

package stats

import "encoding/binary"

// These are Thrift's type codes.
const (
	tStop   = 0
	tBool   = 2
	tByte   = 3
	tDouble = 4
	tI16    = 6
	tI32    = 8
	tI64    = 10
	tString = 11
	tStruct = 12
	tMap    = 13
	tSet    = 14
	tList   = 15
)

// maxDepth limits the nesting of skipped values.
const maxDepth = 16

func (d *decoder) fail(err error) {
	if d.err == nil {
		d.err, d.data = err, nil
	}
}

// fixed consumes n bytes, where n is at most eight.
func (d *decoder) fixed(n int) []byte {
	if len(d.data) < n {
		d.fail(errMalformed)
		return make([]byte, 8)
	}
	taken := d.data[:n]
	d.data = d.data[n:]
	return taken
}

func (d *decoder) i32() int32 { return int32(binary.BigEndian.Uint32(d.fixed(4))) }
func (d *decoder) i64() int64 { return int64(binary.BigEndian.Uint64(d.fixed(8))) }

// length reads a number of bytes or of elements, each of which takes a byte at least.
func (d *decoder) length() int {
	n := int(d.i32())
	if n < 0 || n > len(d.data) {
		d.fail(errMalformed)
		return 0
	}
	return n
}

func (d *decoder) text() []byte {
	n := d.length()
	taken := d.data[:n]
	d.data = d.data[n:]
	return taken
}

func (d *decoder) field() (kind byte, id int) {
	if kind = d.fixed(1)[0]; kind == tStop {
		return tStop, 0
	}
	return kind, int(binary.BigEndian.Uint16(d.fixed(2)))
}

// entries reads the head of a map and returns its size.
func (d *decoder) entries(key, value byte) int {
	kinds := d.fixed(2)
	n := d.length()
	if n > 0 && (kinds[0] != key || kinds[1] != value) {
		d.fail(errMalformed)
	}
	return n
}

func (d *decoder) skip(kind byte, depth int) {
	if depth > maxDepth {
		d.fail(errMalformed)
		return
	}
	var kinds []byte
	switch kind {
	case tBool, tByte:
		d.fixed(1)
	case tI16:
		d.fixed(2)
	case tI32:
		d.fixed(4)
	case tI64, tDouble:
		d.fixed(8)
	case tString:
		d.text()
	case tStruct:
		for kind, _ := d.field(); kind != tStop; kind, _ = d.field() {
			d.skip(kind, depth+1)
		}
	case tMap:
		kinds = d.fixed(2)
	case tSet, tList:
		kinds = d.fixed(1)
	default:
		d.fail(errMalformed)
	}
	if kinds == nil {
		return
	}
	for n := d.length(); n > 0 && d.err == nil; n-- {
		for _, kind := range kinds {
			d.skip(kind, depth+1)
		}
	}
}
