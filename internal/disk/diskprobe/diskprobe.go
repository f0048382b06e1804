// SPDX-License-Identifier: Apache-2.0

// This file has the Probe.

package diskprobe

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/internal/sys/platform"
)

// FileName is the file that a Probe overwrites in its directory.
const FileName = ".disk-probe"

// Status is what a Probe knows about its disk.
type Status struct {
	// Stalled is for how long the disk has left a write unanswered, or has failed every write. It is 0 after a success.
	Stalled time.Duration
	// Err is the error of the last write, if the disk caused it.
	Err error
	// Latency is how long the last successful write took.
	Latency time.Duration
}

// Probe tests the disk of one directory. It is safe for concurrent use.
type Probe struct {
	dir string

	mu      sync.Mutex    // guards all below; not held during I/O
	running chan struct{} // closed when the write in progress ends; nil if there is none
	since   time.Time     // when the first write after the last success began, or zero
	err     error
	latency time.Duration
}

// New returns a Probe for a directory. It starts nothing.
func New(dir string) *Probe { return &Probe{dir: dir} }

// Check begins a write unless one is in progress, waits until that write or ctx ends, and returns the status.
func (p *Probe) Check(ctx context.Context) Status {
	select {
	case <-p.begin():
	case <-ctx.Done():
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	status := Status{Err: p.err, Latency: p.latency}
	if !p.since.IsZero() {
		status.Stalled = time.Since(p.since)
	}
	return status
}

// CheckWithin is Check with a time limit. The wait outlasts ctx, so that a working disk is not written after its daemon has stopped.
func (p *Probe) CheckWithin(ctx context.Context, limit time.Duration) Status {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), limit)
	defer cancel()
	return p.Check(ctx)
}

// begin returns a channel that is closed at the end of the write in progress.
func (p *Probe) begin() <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.running != nil {
		return p.running
	}
	began := time.Now()
	if p.since.IsZero() {
		p.since = began
	}
	p.running = make(chan struct{})
	go func() { p.end(began, write(filepath.Join(p.dir, FileName))) }()
	return p.running
}

func (p *Probe) end(began time.Time, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	close(p.running)
	p.running = nil
	if isDiskFault(err) {
		p.err = err
		return
	}
	p.err = nil
	p.since = time.Time{}
	p.latency = time.Since(began)
}

// write overwrites the file in place, so that only its first write needs space or a commit of the file system's journal.
func write(path string) error {
	f, err := regularfile.OpenFile(path, os.O_WRONLY|os.O_CREATE|syscall.O_NOFOLLOW, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteAt([]byte("gust writes this file to test the disk.\n"), 0)
	if err == nil {
		err = platform.SyncData(f)
	}
	return errors.Join(err, f.Close())
}

// isDiskFault reports whether an error shows a broken or read-only disk. A full disk, a missing directory and a lack of permissions or
// descriptors do not.
func isDiskFault(err error) bool {
	errno, ok := errors.AsType[syscall.Errno](err)
	return ok && slices.Contains([]syscall.Errno{syscall.EIO, syscall.EROFS, syscall.ESTALE, syscall.ENODEV, syscall.ENXIO}, errno)
}
