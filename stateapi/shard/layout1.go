// SPDX-License-Identifier: Apache-2.0

// This file reads snapshots of layout version 1, in which a namespace's images are contiguous and each is
// preceded by its length. The next snapshot uses the current layout, and may keep referring to the old image
// files.

package shard

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"io"
	"path/filepath"

	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/segment"
)

// sumLine is the length of the first line of a version 1 manifest, which holds the CRC-32C of the rest.
const sumLine = 9

// layout1 returns the JSON of an intact version 1 manifest, or nil if data is anything else.
func layout1(data []byte) []byte {
	if len(data) < sumLine || !bytes.Equal(data[:sumLine], fmt.Appendf(nil, "%08x\n", crc32.Checksum(data[sumLine:], castagnoli()))) {
		return nil
	}
	return data[sumLine:]
}

// convert turns a version 1 manifest into the lines of a current one.
func (s *Store) convert(old []byte) ([]byte, error) {
	var m struct {
		manifest

		Namespaces []struct {
			saved

			File           string
			Offset, Length int64
		}
	}
	if err := json.Unmarshal(old, &m); err != nil {
		return nil, fmt.Errorf("manifest in %s: %w: %w", s.config.Dir, stateapi.ErrCorrupt, err)
	}
	if m.Version != 1 {
		return nil, s.unknownLayout(m.Version)
	}
	var lines bytes.Buffer
	out := json.NewEncoder(&lines)
	for i := range m.Namespaces {
		n := &m.Namespaces[i]
		if n.File != "" {
			var err error
			n.Images, err = s.findImages(n.File, n.Offset, n.Length)
			if err != nil && n.Damaged == "" {
				n.Damaged = err.Error()
			}
		}
		if err := out.Encode(&n.saved); err != nil {
			return nil, fmt.Errorf("manifest in %s: %w", s.config.Dir, err)
		}
	}
	m.Version = layoutVersion
	if err := out.Encode(m.manifest); err != nil {
		return nil, fmt.Errorf("manifest in %s: %w", s.config.Dir, err)
	}
	return lines.Bytes(), nil
}

// findImages lists the length-prefixed images in a range of a file.
func (s *Store) findImages(name string, at, length int64) ([]image, error) {
	path := filepath.Join(s.config.Dir, filepath.Base(name))
	var number uint64
	if _, err := fmt.Sscanf(name, imagesPrefix+"%x", &number); err != nil {
		return nil, fmt.Errorf("%s holds no images: %w", path, err)
	}
	f, err := regularfile.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close() //nolint:errcheck // only read from
	var images []image
	for end := at + length; at < end; {
		var head [8 + segment.HeaderSize]byte
		if _, err := io.ReadFull(io.NewSectionReader(f, at, end-at), head[:]); err != nil {
			return nil, fmt.Errorf("%s, offset %d: %w", path, at, err)
		}
		size, seg := binary.LittleEndian.Uint64(head[:]), head[8:]
		if size < segment.HeaderSize || size > uint64(end-at-8) {
			return nil, fmt.Errorf("%s, offset %d: an image of %d bytes", path, at, size)
		}
		images = append(images, image{part: part{segment.Prefix(seg), segment.Depth(seg)}, File: number, Offset: at + 8, Length: int64(size)})
		at += 8 + int64(size)
	}
	return images, nil
}
