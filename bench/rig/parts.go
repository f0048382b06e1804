// SPDX-License-Identifier: Apache-2.0

// This file starts the daemons of each kind of cluster. Storm's get the command lines of its own script.

package rig

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
)

func supervisorName(i int) string { return fmt.Sprintf("supervisor%d", i) }

// parts returns the cluster's daemons in the order of their start.
func (c *Cluster) parts() []string {
	if c.Kind == Gust {
		return []string{gustcluster.Dev}
	}
	names := []string{gustcluster.ZooKeeper, gustcluster.Nimbus}
	for i := range c.shape.Hosts {
		names = append(names, supervisorName(i))
	}
	return names
}

// startPart starts a daemon of the cluster's kind, and waits until it listens on a port.
func (c *Cluster) startPart(ctx context.Context, name string, port int) error {
	if c.Kind.IsGust() {
		var args []string
		if name == gustcluster.Nimbus && c.launcher.Under != nil { // It shares its storm.yaml with a supervisor in another namespace.
			args = []string{"-c", "storm.local.hostname=" + c.shape.Center}
		}
		if _, err := c.launcher.Launch(name, args...); err != nil {
			return err
		}
		if c.launcher.Under[name] != nil { // Its port is in another namespace, and Start waits until Nimbus lists it.
			return nil
		}
		return c.listening(ctx, name, port)
	}
	childopts := strings.TrimRight(name, "0123456789") + ".childopts"
	if name == gustcluster.ZooKeeper {
		childopts = ""
	}
	return c.startStock(ctx, name, port, childopts, c.launcher.StockClass(name))
}

// listening waits for a daemon's port. Starts are timed, so it checks often, and in the same way for gust and Storm.
func (c *Cluster) listening(ctx context.Context, name string, port int) error {
	return testbed.Await(ctx, name+" to listen", poll, func() (bool, error) { return gustcluster.Listens(ctx, port), c.launcher.Daemon(name).Ended() })
}

// startStock runs a daemon with the command line of Storm's script.
func (c *Cluster) startStock(ctx context.Context, name string, port int, childopts, class string) error {
	options, conf, home := c.site.childopts[childopts], c.launcher.ConfDir(name), c.site.Stock
	path := strings.Join([]string{filepath.Join(home, "lib", "*"), filepath.Join(home, "extlib", "*"), conf}, ":")
	argv := slices.Concat([]string{
		c.site.Java, "-server", "-Ddaemon.name=" + name, "-Dstorm.options=", "-Dstorm.home=" + home,
		"-Dstorm.log.dir=" + c.launcher.LogDir(name), "-Dstorm.conf.file=", "-cp", path,
	}, strings.Fields(options), []string{
		"-Djava.deserialization.disabled=true", "-Dlogfile.name=" + name + ".log",
		"-Dlog4j.configurationFile=" + filepath.Join(home, "log4j2", "cluster.xml"), class,
	})
	if _, err := c.launcher.LaunchCommand(name, argv); err != nil {
		return err
	}
	return c.listening(ctx, name, port)
}
