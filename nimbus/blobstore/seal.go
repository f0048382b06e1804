// SPDX-License-Identifier: Apache-2.0

// This file implements the seal: the checksum with which a blob was stored, which distinguishes disk damage from an update. It is
// appended to the metadata as two Thrift fields that Storm skips. The seal names the inode of the data file, so it does not apply to
// a file that Storm's Nimbus or a restore has put there since. Such a file is accepted unchecked.

package blobstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/apache/thrift/lib/go/thrift"
)

// ErrDamaged means that a blob differs from what was stored. The wrapping error names the file and both checksums.
var ErrDamaged = errors.New("blob is damaged")

// The seal's Thrift field ids are far above those that Storm uses.
const (
	sumField   = 0x7001
	inodeField = 0x7002

	sealSize = 2 * (1 + 2 + 8) // two fields: type, id, i64
)

type seal struct {
	sum   int64 // CRC-32C of the content
	inode uint64
}

// with returns encoded meta that ends with the seal.
func (s seal) with(meta []byte) []byte {
	bare := unsealed(meta)
	sealed := append(make([]byte, 0, len(bare)+sealSize), bare[:len(bare)-1]...) // without the struct's end
	sealed = append(sealed, thrift.I64)
	sealed = binary.BigEndian.AppendUint16(sealed, sumField)
	sealed = binary.BigEndian.AppendUint64(sealed, uint64(s.sum))
	sealed = append(sealed, thrift.I64)
	sealed = binary.BigEndian.AppendUint16(sealed, inodeField)
	sealed = binary.BigEndian.AppendUint64(sealed, s.inode)
	return append(sealed, thrift.STOP)
}

// sealOf extracts the seal from encoded metadata.
func sealOf(meta []byte) (seal, bool) {
	at := len(meta) - sealSize - 1
	if at < 0 || meta[at] != thrift.I64 || binary.BigEndian.Uint16(meta[at+1:]) != sumField ||
		meta[at+11] != thrift.I64 || binary.BigEndian.Uint16(meta[at+12:]) != inodeField {
		return seal{}, false
	}
	return seal{sum: int64(binary.BigEndian.Uint64(meta[at+3:])), inode: binary.BigEndian.Uint64(meta[at+14:])}, true
}

// unsealed returns encoded meta without a seal.
func unsealed(meta []byte) []byte {
	if _, ok := sealOf(meta); !ok {
		return meta
	}
	bare := meta[:len(meta)-sealSize-1]
	return append(append(make([]byte, 0, len(bare)+1), bare...), thrift.STOP)
}

// sealFor returns the seal of a completely written file.
func sealFor(file *os.File, sum uint32) (seal, error) {
	inode, _, err := identify(file)
	return seal{sum: int64(sum), inode: inode}, err
}

// readMeta returns a blob's encoded meta, nil when there is none. The caller holds mu.
func (s *Store) readMeta(key string) ([]byte, error) {
	file, err := s.openRepaired(metaPrefix, key)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	meta, err := io.ReadAll(file)
	return meta, errors.Join(err, file.Close())
}

// checkSeal compares a content's checksum with the one it was stored with.
func (s *Store) checkSeal(key string, file *os.File, sum int64) error {
	meta, err := s.readMeta(key)
	if err != nil {
		return err
	}
	mark, ok := sealOf(meta)
	if !ok {
		return nil
	}
	inode, _, err := identify(file)
	if err != nil {
		return err
	}
	if inode == mark.inode && sum != mark.sum {
		return fmt.Errorf("%w: %s has checksum %08x, was stored with %08x", ErrDamaged, file.Name(), sum, mark.sum)
	}
	return nil
}
