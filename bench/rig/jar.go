// SPDX-License-Identifier: Apache-2.0

// This file runs "storm jar", as each side does it.

package rig

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// SubmitByJar runs "storm jar" with a main class of the JAR of topologies and returns when the
// command has ended. For stock it takes the steps of Storm's own script: two
// JVMs that each print one value, then the client's JVM. (The script's shell
// and Python, some 0.1 s, are left out.) More are KEY=VALUE entries of the
// topology's conf.
func (c *Cluster) SubmitByJar(ctx context.Context, main, name string, more ...string) error {
	args := append([]string{main, name, c.Out()}, more...)
	if c.Kind.IsGust() {
		argv := append([]string{c.site.Storm, "jar", c.site.Jar}, args...)
		return c.client(ctx, c.site.Home, argv)
	}
	extra := []string{c.site.Jar, c.launcher.ClientConf()}
	for _, key := range []string{"storm.log.dir", "java.library.path"} {
		if _, err := c.site.confValue(ctx, c.launcher.ClientConf(), key); err != nil {
			return err
		}
	}
	home := c.site.Stock
	path := append([]string{filepath.Join(home, "lib-worker", "*"), filepath.Join(home, "extlib", "*")}, extra...)
	argv := []string{
		c.site.Java, "-client", "-Ddaemon.name=", "-Dstorm.options=", "-Dstorm.home=" + home, "-Dstorm.log.dir=" + c.launcher.LogDir(""),
		"-Dstorm.conf.file=", "-cp", strings.Join(path, ":"), "-Dstorm.jar=" + c.site.Jar, "-Dstorm.dependency.jars=",
		"-Dstorm.dependency.artifacts={}",
	}
	return c.client(ctx, home, append(argv, args...))
}

// RemoveState forgets the keyed states of a topology that has ended, which gust would keep for its successor.
func (c *Cluster) RemoveState(ctx context.Context, topology string) error {
	return c.client(ctx, c.site.Home, []string{c.site.Gust, "state", "rm", "--force", topology})
}

// Command runs a command of gust's against the cluster.
func (c *Cluster) Command(ctx context.Context, args ...string) error {
	return c.client(ctx, c.site.Home, append([]string{c.site.Gust}, args...))
}

// UpdateByJar is SubmitByJar for an update on gust. It returns when the new version is healthy.
func (c *Cluster) UpdateByJar(ctx context.Context, main, name string, more ...string) error {
	return c.Command(ctx, append([]string{"storm", "jar", "-c", "gust.topology.update=true", c.site.Jar, main, name, c.Out()}, more...)...)
}

// Output is Command, and returns what the command prints.
func (c *Cluster) Output(ctx context.Context, args ...string) (string, error) {
	return c.output(ctx, c.site.Home, append([]string{c.site.Gust}, args...))
}

func (c *Cluster) client(ctx context.Context, home string, argv []string) error {
	_, err := c.output(ctx, home, argv)
	return err
}

func (c *Cluster) output(ctx context.Context, home string, argv []string) (string, error) {
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Env = append(os.Environ(), "STORM_CONF_DIR="+c.launcher.ClientConf(), "STORM_HOME="+home)
	out, err := cmd.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("run %s: %w\n%s", filepath.Base(argv[0]), err, out)
	}
	return string(out), nil
}
