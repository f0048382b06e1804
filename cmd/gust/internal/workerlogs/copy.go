// SPDX-License-Identifier: Apache-2.0

// This file follows the log files through their creation, rotation and removal.

package workerlogs

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"syscall"
	"time"

	"github.com/gust-stream/gust/internal/sys/clock"
)

const (
	pollEvery = 500 * time.Millisecond
	// maxLine is the length after which a line is split.
	maxLine = 16 << 10
)

// Copier writes each new line of the logs below a directory with its topology and port.
type Copier struct {
	dir  string
	out  io.Writer
	logs map[string]*logFile // by path below dir
	buf  []byte
}

type logFile struct {
	file   *os.File
	prefix string
	offset int64 // of the first byte that has not been written out
}

// New returns a Copier for a directory of workers' artifacts.
func New(dir string, out io.Writer) *Copier {
	return &Copier{dir: dir, out: out, logs: map[string]*logFile{}, buf: make([]byte, maxLine)}
}

// Run copies until ctx ends. It leaves out what the files hold at its start, which an earlier supervisor has copied.
func (c *Copier) Run(ctx context.Context) {
	c.poll(true)
	for clock.Wait(ctx, pollEvery) == nil {
		c.poll(false)
	}
	c.poll(false)
	for name := range c.logs {
		c.finish(name)
	}
}

// poll ignores files that cannot be read, because workers and the logviewer create and delete them at any time.
func (c *Copier) poll(skipContent bool) {
	root, err := os.OpenRoot(c.dir) // Workers own these files, so a link must not lead elsewhere.
	if err != nil {
		return
	}
	defer root.Close() //nolint:errcheck // only read
	for name, l := range c.logs {
		now, errNow := root.Stat(name)
		open, errOpen := l.file.Stat()
		if errNow != nil || errOpen != nil || !os.SameFile(now, open) {
			c.finish(name)
		}
	}
	for _, pattern := range []string{"*/*/worker.log", "*/*/worker.log.out", "*/*/worker.log.err"} {
		names, _ := fs.Glob(root.FS(), pattern)
		for _, name := range names {
			if c.logs[name] == nil {
				c.open(root, name, skipContent)
			}
		}
	}
	for _, l := range c.logs {
		c.copyLines(l, false)
	}
}

func (c *Copier) open(root *os.Root, name string, skipContent bool) {
	file, err := root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0) // A named pipe would block.
	if err != nil {
		return
	}
	slot := path.Dir(name)
	l := &logFile{file: file, prefix: fmt.Sprintf("[%s:%s] ", path.Dir(slot), path.Base(slot))}
	if info, err := file.Stat(); err == nil && skipContent {
		l.offset = info.Size()
	}
	c.logs[name] = l
}

func (c *Copier) finish(name string) {
	c.copyLines(c.logs[name], true)
	_ = c.logs[name].file.Close() // It was only read.
	delete(c.logs, name)
}

// copyLines writes the complete lines that the file has now, and with all also an incomplete last one.
func (c *Copier) copyLines(l *logFile, all bool) {
	info, err := l.file.Stat()
	if err != nil {
		return
	}
	if info.Size() < l.offset {
		l.offset = 0
	}
	for l.offset < info.Size() {
		n, _ := l.file.ReadAt(c.buf, l.offset)
		end := bytes.LastIndexByte(c.buf[:n], '\n') + 1
		cannotWait := all || n == maxLine
		if end == 0 && cannotWait {
			end = n
		}
		if end == 0 {
			return
		}
		l.offset += int64(end)
		for line := range bytes.Lines(c.buf[:end]) {
			fmt.Fprintf(c.out, "%s%s\n", l.prefix, bytes.TrimSuffix(line, []byte("\n")))
		}
	}
}
