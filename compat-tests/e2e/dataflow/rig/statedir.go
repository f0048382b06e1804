// SPDX-License-Identifier: Apache-2.0

// This file changes a supervisor's state directory while the supervisor keeps its identity.

package rig

import (
	"errors"
	"os"
	"path/filepath"
)

// RebootWith kills a supervisor and its workers, clears its memory, lets change alter its state directory, and starts it again.
func (c *Cluster) RebootWith(supervisor string, change func(stateDir string) error) {
	c.t.Helper()
	c.Daemon(supervisor).Kill()
	workers, err := c.Workers()
	c.Must(err)
	for _, w := range workers {
		if w.Supervisor == supervisor {
			c.Must(w.Kill())
		}
	}
	c.Must(errors.Join(os.RemoveAll(c.memory[supervisor]), change(filepath.Join(c.LocalDir(supervisor), "state"))))
	c.Must(c.StartDaemon(c.t.Context(), supervisor))
}
