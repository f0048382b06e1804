// SPDX-License-Identifier: Apache-2.0

// This file reads the records that the Java library stores beside a state's entries.

package fieldstate

import (
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"
)

// Version is the newest version of field state. From version 2 on, a large snapshot is stored in pieces, and auto leaves out statistics.
const Version = LambdasVersion

// ShapesVersion is the first version that keeps sets, concurrent maps and maps with shared values by key.
const ShapesVersion = 3

// KeysVersion is the first version that stores keys of any class and length singly, and that stores views and lambdas.
const KeysVersion = 4

// LambdasVersion is the first version that stores a lambda with the hash of its code, and lists it in the table of classes.
// From it on, auto also keeps fields that depend on each other together or not at all.
const LambdasVersion = 5

// The keys of records. A map's number follows ClassesPrefix, SizePrefix and KeyFormsPrefix.
const (
	CatalogKey    = "\xff\x00"
	SnapshotKey   = "\xff\x01"
	ClassesPrefix = "\xff\x02"
	SizePrefix    = "\xff\x03"
	// PiecePrefix is followed by the id of a piece of a large snapshot.
	PiecePrefix = "\xff\x07"
	// LinksKey lists the objects of the snapshot that are also values of maps.
	LinksKey = "\xff\x08"
	// KeyFormsPrefix begins the record of a map that has keys of the topology's classes, or entries that are stored under numbers.
	KeyFormsPrefix = "\xff\x09"
	// FixturePrefix is followed by the name of a large constant or object from prepare. Entries have only that name, and the record has the content.
	FixturePrefix = "\xff\x0a"
	// SharedPrefix is followed by the id of an object that several values of a key-value state or of Trident state hold.
	SharedPrefix = "\xff\x0b"
)

// The records of Trident state. Like a table of classes, each is merged by taking the union of its lines.
const (
	FingerprintKey = "\xff\x04"
	LastBatchKey   = "\xff\x05"
	RemovalsKey    = "\xff\x06"
	LastSharingKey = "\xff\x0c"
)

// GlobalKey is the stored key of Trident's global aggregate, which the first task keeps.
const GlobalKey = "\x99$MEMORY-MAP-STATE-GLOBAL$"

// MaxMap is the highest number of a map.
const MaxMap = 254

// IsRecord reports whether a key is one of the library's own, in a state whose encoder is OfLibrary.
func IsRecord(key []byte) bool { return len(key) > 0 && key[0] == 0xff }

// ClassesKey returns the key of a map's table of classes. Number 0 is for all other values.
func ClassesKey(number byte) string { return string(append([]byte(ClassesPrefix), number)) }

// Pieces returns the length of a snapshot and the keys of its pieces, if the value of SnapshotKey is a list of them. The value may be
// only a beginning.
func Pieces(value []byte) (length int, keys []string) {
	const (
		tag    = 25
		header = 5
		idSize = 8
	)
	if len(value) < header || value[0] != tag {
		return 0, nil
	}
	for at := header; at+idSize <= len(value); at += idSize {
		keys = append(keys, PiecePrefix+string(value[at:at+idSize]))
	}
	return int(binary.LittleEndian.Uint32(value[1:])), keys
}

// Field is a line of a task's catalog.
type Field struct {
	Path string
	// Map is the first byte of the keys of its entries, or 0 if the field is part of the snapshot.
	Map           byte
	TypeArguments string
	// How is "snapshot" with the reason, or the kind of map or set, perhaps with the reason why its values stay on the heap.
	How string
	// Cost is zero until the task has run for some seconds. FormatCatalog leaves it out.
	Cost Cost
}

// Cost is what a field has cost its task lately.
type Cost struct {
	// Size counts the entries of a map, or the field's bytes in the snapshot.
	Size uint64 `json:"size"`
	// Micros and Bytes are the time for encoding and the bytes written in an average commit, of the map or of the whole snapshot.
	Micros uint64 `json:"commit_micros"`
	Bytes  uint64 `json:"commit_bytes"`
}

// ParseCatalog reads the value of CatalogKey.
func ParseCatalog(catalog []byte) (fields []Field, _ error) {
	var taken [MaxMap + 1]bool
	for line := range strings.Lines(string(catalog)) {
		parts := strings.SplitN(strings.TrimSuffix(line, "\n"), "\t", 5)
		number, err := strconv.ParseUint(parts[min(1, len(parts)-1)], 10, 8)
		if len(parts) < 4 || err != nil || number > MaxMap || taken[number] {
			return nil, fmt.Errorf("the list of its stored fields is damaged at %.100q", line)
		}
		taken[number] = number > 0
		f := Field{Path: parts[0], Map: byte(number), TypeArguments: parts[2], How: parts[3]}
		if len(parts) == 5 {
			_, _ = fmt.Sscan(parts[4], &f.Cost.Size, &f.Cost.Micros, &f.Cost.Bytes) // What cannot be read stays unknown.
		}
		fields = append(fields, f)
	}
	return fields, nil
}

// FormatCatalog returns the value of CatalogKey.
func FormatCatalog(fields []Field) (catalog []byte) {
	for _, f := range fields {
		catalog = fmt.Appendf(catalog, "%s\t%d\t%s\t%s\n", f.Path, f.Map, f.TypeArguments, f.How)
	}
	return catalog
}
