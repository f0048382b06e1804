// SPDX-License-Identifier: Apache-2.0

// This file gives supervisors disks that a measurement can hang or slow down, and links that it can cut.

package rig

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/gust-stream/gust/internal/testbed"
)

// MountStateDisk puts the keyed state of supervisor i on a file system of its own. It needs root, and must be called before Start.
func (c *Cluster) MountStateDisk(ctx context.Context, i int) (testbed.LoopDisk, error) {
	return testbed.MountLoopDisk(ctx, filepath.Join(c.folder(i), "state.img"), "1g", c.stateDir(i))
}

// SupervisorPID returns the process of supervisor i.
func (c *Cluster) SupervisorPID(i int) int { return c.launcher.Daemon(supervisorName(i)).PID() }

// SpacedOut returns the shape with addresses for so many supervisors that each have a network namespace.
func (s Shape) SpacedOut(supervisors int) Shape {
	s.Center = network + "1"
	s.Hosts = nil
	for i := range supervisors {
		s.Hosts = append(s.Hosts, fmt.Sprint(network, 2+i))
	}
	return s
}

// AddSpaces makes the namespaces of a cluster whose shape is SpacedOut. It needs root, and must be called before Start. The caller calls
// remove after Stop, also after an error.
func (c *Cluster) AddSpaces() (remove func() error, err error) {
	err = errors.Join(removeSpaces(), addBridge())
	c.launcher.Under = map[string][]string{}
	for i := range c.Supervisors() {
		space := spacePrefix + supervisorName(i)
		err = errors.Join(err, commands(spaceLines(space, 2+i)...))
		c.launcher.Under[supervisorName(i)] = []string{"ip", "netns", "exec", space}
	}
	return removeSpaces, err
}

// CutLink drops what one supervisor's namespace sends to another's, for as long as they exist.
func (c *Cluster) CutLink(from, to int) error {
	return commands(fmt.Sprintf("ip -n %s neighbour replace %s lladdr 02:00:00:00:00:01 dev eth0 nud permanent",
		spacePrefix+supervisorName(from), c.shape.Hosts[to]))
}
