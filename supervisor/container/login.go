// SPDX-License-Identifier: Apache-2.0

package container

// This file refuses Java workers that could not log in to their supervisor.

import (
	"fmt"

	"github.com/gust-stream/gust/internal/format/stormversion"
	"github.com/gust-stream/gust/internal/runtimes/stormhome"
	"github.com/gust-stream/gust/internal/security/thriftauth"
)

// checkLogin refuses a worker whose Storm cannot read its token on its Java. Each transport that takes tokens looks for one before it connects.
func (c Command) checkLogin() error {
	release := c.release().Version
	if !stormversion.Parse(release).Known() || !thriftauth.AcceptsTokens(c.Host.Conf, thriftauth.Supervisor) {
		return nil
	}
	if java := c.Host.javaMajor(release); !stormhome.CanLogIn(release, java) {
		return fmt.Errorf("a worker of Storm %s cannot log in on Java %d, so all its heartbeats would fail; "+
			"use Storm 2.8.6 or newer, or give the supervisor Java 21 or older", release, java)
	}
	return nil
}

// javaMajor returns the version of the Java that runs the workers of a release, or 0 if it is unknown.
func (h Host) javaMajor(release string) int {
	keys := map[string]any{}
	for key := range h.JavaVersions {
		keys[key] = key
	}
	return h.JavaVersions[stormversion.OfLine(keys, release)]
}
