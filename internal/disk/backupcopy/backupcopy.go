// SPDX-License-Identifier: Apache-2.0

// This file writes and reads the envelope of a backup copy. It streams the content, which may not fit in memory.

package backupcopy

import (
	"bytes"
	"encoding/binary"
	"io"
	"math"
	"os"

	"github.com/gust-stream/gust/internal/disk/regularfile"
)

// Envelope describes the backup copy of one version of a file. The checksum S has a fixed size, and is stored in big-endian order.
type Envelope[S comparable] struct {
	Identity []byte
	Checksum func(content io.Reader) (S, error)
}

// Write writes a backup copy of original to w.
func (e Envelope[S]) Write(w io.Writer, original io.ReaderAt) error {
	sum, err := e.Checksum(io.NewSectionReader(original, 0, math.MaxInt64))
	if err != nil {
		return err
	}
	head, err := binary.Append(bytes.Clone(e.Identity), binary.BigEndian, sum)
	if err != nil {
		return err
	}
	_, err = io.Copy(w, io.MultiReader(bytes.NewReader(head), io.NewSectionReader(original, 0, math.MaxInt64)))
	return err
}

// Copy is an open backup copy, whose content has not been checked.
type Copy[S comparable] struct {
	envelope Envelope[S]
	file     *os.File
	sum      S
}

// Open opens the backup copy at path. It returns nil if the copy is missing or unreadable, or has another identity.
func (e Envelope[S]) Open(path string) *Copy[S] {
	file, err := regularfile.Open(path)
	if err != nil {
		return nil
	}
	c := &Copy[S]{envelope: e, file: file}
	identity := make([]byte, len(e.Identity))
	_, err = io.ReadFull(file, identity)
	if err != nil || !bytes.Equal(identity, e.Identity) || binary.Read(file, binary.BigEndian, &c.sum) != nil {
		c.Close()
		return nil
	}
	return c
}

// Content returns a new reader of the copied bytes.
func (c *Copy[S]) Content() io.Reader {
	return io.NewSectionReader(c.file, int64(len(c.envelope.Identity)+binary.Size(c.sum)), math.MaxInt64)
}

// Matches reports whether content can be read and has the stored checksum.
func (c *Copy[S]) Matches(content io.Reader) bool {
	sum, err := c.envelope.Checksum(content)
	return err == nil && sum == c.sum
}

// Intact reports whether the copy is undamaged.
func (c *Copy[S]) Intact() bool { return c.Matches(c.Content()) }

// Close closes the file. It was only read, so an error does not matter.
func (c *Copy[S]) Close() { _ = c.file.Close() }
