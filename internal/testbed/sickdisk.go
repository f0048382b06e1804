// SPDX-License-Identifier: Apache-2.0

// This file makes a file system of a test or a benchmark hang or crawl. All of it needs root.

package testbed

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"golang.org/x/sys/unix"
)

// blkioRoot is where cgroup v1 has the controller that limits I/O.
const blkioRoot = "/sys/fs/cgroup/blkio"

// LoopDisk is an ext4 file system that the caller has to itself.
type LoopDisk struct{ dir string }

// MountLoopDisk creates a sparse image of a size such as "512m", and mounts it on dir. It creates the directory.
func MountLoopDisk(ctx context.Context, image, size, dir string) (LoopDisk, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return LoopDisk{}, err
	}
	if err := runTool(ctx, "mkfs.ext4", "-q", "-F", "-b", "4096", image, size); err != nil {
		return LoopDisk{}, err
	}
	if err := runTool(ctx, "mount", "-t", "ext4", "-o", "loop,noinit_itable", image, dir); err != nil {
		return LoopDisk{}, err
	}
	return LoopDisk{dir}, nil
}

// Unmount detaches the file system, which ends when its last file is closed.
func (d LoopDisk) Unmount() error { return unix.Unmount(d.dir, unix.MNT_DETACH) }

// Freeze blocks every write to the file system until thaw is called, which may be done more than once.
func (d LoopDisk) Freeze(ctx context.Context) (thaw func() error, _ error) {
	ctx = context.WithoutCancel(ctx) // A file system that stays frozen leaves processes that cannot be killed.
	if err := runTool(ctx, "fsfreeze", "--freeze", d.dir); err != nil {
		return nil, err
	}
	return sync.OnceValue(func() error { return runTool(ctx, "fsfreeze", "--unfreeze", d.dir) }), nil
}

// Throttle limits the writes of a process to the disk to a number a second, until restore is called.
func (d LoopDisk) Throttle(pid, writes int) (restore func() error, _ error) {
	var stat unix.Stat_t
	if err := unix.Stat(d.dir, &stat); err != nil {
		return nil, err
	}
	device := uint64(stat.Dev) //nolint:unconvert // its type depends on the platform
	group, err := os.MkdirTemp(blkioRoot, "gust-test-")
	if err != nil {
		return nil, fmt.Errorf("a slow disk needs the blkio controller of cgroup v1: %w", err)
	}
	limit := func(writes int) error {
		rule := fmt.Sprintf("%d:%d %d", unix.Major(device), unix.Minor(device), writes)
		return os.WriteFile(filepath.Join(group, "blkio.throttle.write_iops_device"), []byte(rule), 0o600)
	}
	restore = sync.OnceValue(func() error {
		lifted := limit(0)
		members, err := os.ReadFile(filepath.Join(group, "cgroup.procs"))
		for member := range strings.FieldsSeq(string(members)) {
			_ = os.WriteFile(filepath.Join(blkioRoot, "cgroup.procs"), []byte(member), 0o600) // It may have ended.
		}
		return errors.Join(lifted, err, os.Remove(group))
	})
	if err := errors.Join(limit(writes), os.WriteFile(filepath.Join(group, "cgroup.procs"), []byte(strconv.Itoa(pid)), 0o600)); err != nil {
		return nil, errors.Join(err, restore())
	}
	return restore, nil
}

func runTool(ctx context.Context, name string, args ...string) error {
	if out, err := exec.CommandContext(ctx, name, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", name, err, out)
	}
	return nil
}

// Freeze is LoopDisk.Freeze. The end of the test thaws the disk too.
func (d *PowerDisk) Freeze() (thaw func()) {
	d.tb.Helper()
	NeedProgram(d.tb, "fsfreeze", "apt-get install util-linux")
	return d.untilCleanup(LoopDisk{d.Dir}.Freeze(d.tb.Context()))
}

// Throttle is LoopDisk.Throttle. The end of the test restores the disk too.
func (d *PowerDisk) Throttle(pid, writes int) (restore func()) {
	d.tb.Helper()
	if _, err := os.Stat(blkioRoot); err != nil {
		d.tb.Skipf("a slow disk needs the blkio controller of cgroup v1: %v", err)
	}
	return d.untilCleanup(LoopDisk{d.Dir}.Throttle(pid, writes))
}

func (d *PowerDisk) untilCleanup(undo func() error, err error) func() {
	d.tb.Helper()
	d.must(err)
	end := func() { d.must(undo()) }
	d.tb.Cleanup(end)
	return end
}

// MakeReadOnly aborts the ext4 file system on dir, as the kernel does after an error of its disk. Every write then fails, also to an open file.
func MakeReadOnly(tb testing.TB, dir string) {
	tb.Helper()
	if err := runTool(tb.Context(), "mount", "-o", "remount,abort", dir); err != nil {
		tb.Fatal(err)
	}
}
