// SPDX-License-Identifier: Apache-2.0

package files

// This file opens a file as a stream of UTF-8, and notices if it changes meanwhile.

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"

	"github.com/klauspost/compress/gzip"
	"golang.org/x/text/encoding"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/internal/format/textfile"
)

const byteOrderMark = "\uFEFF"

// text is an open file. Read returns its contents, decompressed and in UTF-8, including a byte order mark.
type text struct {
	io.Reader

	file *os.File
	info fs.FileInfo
	// plain says that Read returns the file's own bytes.
	plain bool
	// start has its first bytes, once they have been read.
	start []byte
}

func openText(path string, fallback encoding.Encoding) (*text, error) {
	file, err := regularfile.Open(path)
	if err != nil {
		return nil, err
	}
	t := &text{file: file, plain: true}
	if t.info, err = file.Stat(); err == nil {
		err = t.detect(fallback)
	}
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return t, nil
}

func (t *text) detect(fallback encoding.Encoding) error {
	in := bufio.NewReader(&stableFile{t, 0})
	head, err := in.Peek(4)
	if bytes.HasPrefix(head, []byte("\x1f\x8b")) {
		unzipped, zipErr := gzip.NewReader(in)
		if zipErr != nil {
			return damaged(zipErr)
		}
		in, t.plain = bufio.NewReader(unzipped), false
		head, err = in.Peek(4)
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return damaged(err)
	}
	if slices.Contains([]string{"PK\x03\x04", "\xd0\xcf\x11\xe0", "\x28\xb5\x2f\xfd", "\xfd7zX", "BZh9"}, string(head)) {
		return dataflow.Halt(errors.New("it is a spreadsheet or an archive; save it as text, which may be compressed with gzip"))
	}
	t.Reader = in
	if e := textfile.Encoding(head, fallback); e != nil {
		t.Reader, t.plain = e.NewDecoder().Reader(in), false
	}
	return nil
}

// damaged halts the job for an error of the contents. An error of the file system may pass, and so only causes a rollback.
func damaged(err error) error {
	if _, ok := errors.AsType[*fs.PathError](err); ok {
		return err
	}
	if errors.Is(err, errChanged) {
		return dataflow.Halt(err)
	}
	return dataflow.Halt(fmt.Errorf("the file is damaged or incomplete: %w", err))
}

// seek continues a plain file at an offset.
func (t *text) seek(offset int64) { t.Reader = &stableFile{t, offset} }

var (
	errChanged = errors.New("the file has changed since the job began to read it")
	// errUnstable says that it has done so while it was open.
	errUnstable = fmt.Errorf("%w", errChanged)
)

// stableFile reads the bytes that a file had when it was opened. It checks after each read that the file is unchanged or has only grown, so
// that it never returns a mixture of two versions.
type stableFile struct {
	text   *text
	offset int64
}

func (f *stableFile) Read(p []byte) (int, error) {
	t := f.text
	n, err := io.NewSectionReader(t.file, 0, t.info.Size()).ReadAt(p, f.offset)
	now, statErr := t.file.Stat()
	if statErr != nil {
		return 0, statErr
	}
	if stampOf(now) != stampOf(t.info) && (now.Size() <= t.info.Size() || !t.hasItsStart()) {
		return 0, fmt.Errorf("%w: it had %d bytes, and now has %d", errUnstable, t.info.Size(), now.Size())
	}
	if f.offset == 0 && t.start == nil {
		t.start = bytes.Clone(p[:min(n, startBytes)])
	}
	f.offset += int64(n)
	return n, err
}

// startBytes is how much of a file's start tells one that has grown from one that was written again.
const startBytes = 1 << 10

func (t *text) hasItsStart() bool {
	now := make([]byte, len(t.start))
	_, err := t.file.ReadAt(now, 0)
	return err == nil && bytes.Equal(now, t.start)
}
