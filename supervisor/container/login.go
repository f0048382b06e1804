// SPDX-License-Identifier: Apache-2.0

package container

// This file refuses Java workers that could not log in to their supervisor.

import (
	"github.com/gust-stream/gust/internal/format/stormversion"
	"github.com/gust-stream/gust/internal/runtimes/stormhome"
	"github.com/gust-stream/gust/internal/security/thriftauth"
)

// checkLogin refuses a worker whose Storm cannot read its token on its Java. Each transport that takes tokens looks for one before it connects.
func (c Command) checkLogin() error {
	release := c.release().Version
	workers := stormhome.Workers{Version: release, LogIn: thriftauth.AcceptsTokens(c.Host.Conf, thriftauth.Supervisor)}
	return workers.CheckLogin(c.Host.javaMajor(release))
}

// javaMajor returns the version of the Java that runs the workers of a release, or 0 if it is unknown.
func (h Host) javaMajor(release string) int {
	keys := map[string]any{}
	for key := range h.JavaVersions {
		keys[key] = key
	}
	return h.JavaVersions[stormversion.OfLine(keys, release)]
}
