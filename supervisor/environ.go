// SPDX-License-Identifier: Apache-2.0

// This file has the environment that workers inherit.

package supervisor

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/gust-stream/gust/config"
)

// workersEnviron returns the supervisor's environment. In a site it appends this executable's directory to PATH, because the
// spout and the bolt of named streams run this executable.
func workersEnviron(conf config.Conf, self string) []string {
	environ := os.Environ()
	for i, entry := range environ {
		if strings.HasPrefix(entry, "PATH=") && conf.String(config.GustSiteName, "") != "" {
			environ[i] += ":" + filepath.Dir(self)
		}
	}
	return environ
}
