// SPDX-License-Identifier: Apache-2.0

package doctor

// Tests of the class path against which a topology's classes are checked.

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/gust-stream/gust/config"
)

func TestTheLinkCheckHasTheWorkersClassPath(t *testing.T) {
	own := filepath.Join(t.TempDir(), "own.jar")
	ext := filepath.Join(t.TempDir(), "ext.jar")
	for _, jar := range []string{own, ext} {
		if err := os.WriteFile(jar, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("STORM_EXT_CLASSPATH", filepath.Dir(ext)+"/*")
	conf := config.Conf{config.TopologyClasspathBeginning: own + ":blob.jar", config.TopologyClasspath: []any{own + ".gone"}}
	jars, unread := addedJars(conf, true)
	if !slices.Equal(jars, []string{own, ext}) || !slices.Equal(unread, []string{"blob.jar", own + ".gone"}) {
		t.Errorf("JARs %q, unread %q", jars, unread)
	}
}
