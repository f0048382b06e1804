// SPDX-License-Identifier: Apache-2.0

package container

// This file says whether a Java worker can log in to its supervisor, and what it needs for that.

import (
	"github.com/gust-stream/gust/internal/format/stormversion"
	"github.com/gust-stream/gust/internal/runtimes/stormhome"
	"github.com/gust-stream/gust/internal/security/thriftauth"
)

// checkLogin refuses a worker whose Storm cannot read its token on its Java. Each transport that takes tokens looks for one before it connects.
func (c Command) checkLogin() error {
	release := c.release().Version
	return stormhome.Workers{Version: release, LogIn: c.logsIn()}.CheckLogin(c.Host.javaMajor(release))
}

func (c Command) logsIn() bool { return thriftauth.AcceptsTokens(c.Host.Conf, thriftauth.Supervisor) }

// sharesLogin reports whether gust's launcher must give the worker's tokens to all its threads, which no longer inherit them from Java 23 on.
func (c Command) sharesLogin() bool { return c.Host.javaMajor(c.release().Version) >= 23 && c.logsIn() }

// javaMajor returns the version of the Java that runs the workers of a release, or 0 if it is unknown.
func (h Host) javaMajor(release string) int {
	keys := map[string]any{}
	for key := range h.JavaVersions {
		keys[key] = key
	}
	return h.JavaVersions[stormversion.OfLine(keys, release)]
}
