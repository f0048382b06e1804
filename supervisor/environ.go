// SPDX-License-Identifier: Apache-2.0

// This file has the environment that workers inherit.

package supervisor

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/gust-stream/gust/config"
)

// workersEnviron is the supervisor's own. In a site PATH ends with the folder of this program, which is the spout and the bolt of named streams.
func workersEnviron(conf config.Conf, self string) []string {
	environ := os.Environ()
	for i, entry := range environ {
		if strings.HasPrefix(entry, "PATH=") && conf.String(config.GustSiteName, "") != "" {
			environ[i] += ":" + filepath.Dir(self)
		}
	}
	return environ
}
