// SPDX-License-Identifier: Apache-2.0

package supervisor

import (
	"maps"
	"os"
	"path/filepath"
	"testing"

	"github.com/gust-stream/gust/config"
)

func TestAReleaseWithoutJarsIsNotInstalled(t *testing.T) {
	t.Parallel()
	full := t.TempDir()
	empty := t.TempDir()
	jar := filepath.Join(full, "storm.jar")
	if err := os.WriteFile(jar, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	got := installedReleases(config.Conf{config.SupervisorWorkerVersionClasspathMap: map[string]any{
		"2.1.0": empty + ":" + full + "/*", "2.2.0": jar, "2.3.0": empty + "/*:" + full, "2.4.0": empty + "/gone/*", "2.5.0": empty + "/storm.jar", "2.6.0": int64(1),
	}})
	if want := (map[string]bool{"2.1.0": true, "2.2.0": true, "2.3.0": false, "2.4.0": false, "2.5.0": false, "2.6.0": false}); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
