// SPDX-License-Identifier: Apache-2.0

// This file changes the number of key groups of a job as an operator would.

package rig

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/leader"
)

// KillGently kills a job with the default wait, in which its windows fire, and returns when its name is free. Its workers may still run.
func (c *Cluster) KillGently(name string) {
	c.t.Helper()
	c.Must(c.Ask(c.t.Context(), func(ctx context.Context, nimbus *leader.Nimbus) error { return nimbus.KillTopology(ctx, name) }))
	c.Await(name+" to be gone", func() (free bool) {
		c.Must(c.Ask(c.t.Context(), func(ctx context.Context, nimbus *leader.Nimbus) (err error) {
			free, err = nimbus.IsTopologyNameAllowed(ctx, name)
			return err
		}))
		return free
	})
}

// Rescale runs "gust state rescale" with the test binary as the program, and returns its output. The error has that output too.
func (c *Cluster) Rescale(name string, settings map[string]string) (string, error) {
	c.t.Helper()
	self, err := os.Executable()
	c.Must(err)
	gust, err := testbed.Binary()
	c.Must(err)
	cmd := exec.CommandContext(c.t.Context(), gust, "state", "rescale", name, "--program", self)
	cmd.Env = append(cmd.Environ(), "STORM_CONF_DIR="+filepath.Join(c.Dir, "conf"))
	for key, value := range settings {
		cmd.Env = append(cmd.Env, settingPrefix+key+"="+value)
	}
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("gust state rescale: %w: %s", err, out)
	}
	return string(out), err
}
