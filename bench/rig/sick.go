// SPDX-License-Identifier: Apache-2.0

// This file gives supervisors disks that a measurement can hang or slow down.

package rig

import (
	"context"
	"path/filepath"

	"github.com/gust-stream/gust/internal/testbed"
)

// MountStateDisk puts the keyed state of supervisor i on a file system of its own. It needs root, and must be called before Start.
func (c *Cluster) MountStateDisk(ctx context.Context, i int) (testbed.LoopDisk, error) {
	return testbed.MountLoopDisk(ctx, filepath.Join(c.folder(i), "state.img"), "1g", c.stateDir(i))
}

// SupervisorPID returns the process of supervisor i.
func (c *Cluster) SupervisorPID(i int) int { return c.launcher.Daemon(supervisorName(i)).PID() }
