// SPDX-License-Identifier: Apache-2.0

// This file limits the memory of the bench and of the processes that it starts.

package rig

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"github.com/gust-stream/gust/internal/sys/cgroupdir"
)

// WithMemoryLimit runs do while this process is in a new control group with a memory limit, which needs root. do must end the processes
// that it starts.
func WithMemoryLimit(bytes int64, do func() error) (err error) {
	own, v2, err := cgroupdir.Find("/proc", "self", "memory")
	if err != nil {
		return fmt.Errorf("find the memory controller: %w", err)
	}
	pid := strconv.Itoa(os.Getpid())
	group := filepath.Join(own, "gust-bench-"+pid)
	limitFile := "memory.limit_in_bytes"
	if v2 { // A group that has processes cannot have children with limits.
		group = filepath.Join("/sys/fs/cgroup", filepath.Base(group))
		limitFile = "memory.max"
	}
	if err := os.Mkdir(group, 0o755); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.Remove(group)) }()
	write := func(dir, name, text string) error { return os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600) }
	if err := errors.Join(write(group, limitFile, strconv.FormatInt(bytes, 10)), write(group, "cgroup.procs", pid)); err != nil {
		return errors.Join(err, write(own, "cgroup.procs", pid))
	}
	return errors.Join(do(), write(own, "cgroup.procs", pid))
}
