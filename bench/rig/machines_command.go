// SPDX-License-Identifier: Apache-2.0

// This file runs gust's commands against Machines.

package rig

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
)

// Command runs a command of gust's that talks to Nimbus.
func (m *Machines) Command(ctx context.Context, args ...string) error {
	args = append(args, "--config", filepath.Join(m.launcher.ClientConf(), "storm.yaml"))
	if out, err := exec.CommandContext(ctx, m.site.Gust, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("gust %v: %w: %s", args, err, out)
	}
	return nil
}
