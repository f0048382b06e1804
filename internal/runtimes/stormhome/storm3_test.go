// SPDX-License-Identifier: Apache-2.0

// This file tests the layout of Apache's releases of Storm 3.

package stormhome

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

func TestHomeWithLibCommon(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	home := filepath.Join(root, "opt", "apache-storm-3.0.0")
	testbed.Must(t, os.MkdirAll(home+"/lib-common", 0o700), os.WriteFile(home+"/lib-common/storm-client-3.0.0.jar", smallJar(t, "defaults.yaml"), 0o600))
	testbed.Must(t, CheckFully(home))
	if found, around := (Machine{Root: root}).Find().Dir, Around(home+"/conf/storm.yaml"); found != home || around != home {
		t.Errorf("found %q, and %q around its conf; want %s", found, around, home)
	}
	testbed.Must(t, os.WriteFile(home+"/lib-common/kryo-5.jar", []byte("PK"), 0o600))
	if err := CheckFully(home); err == nil || !strings.Contains(err.Error(), "lib-common/kryo-5.jar") {
		t.Errorf("a damaged JAR gives %v", err)
	}
}

func TestStorm3NeedsJava25(t *testing.T) {
	t.Parallel()
	jdk := t.TempDir()
	testbed.Must(t, os.Mkdir(jdk+"/bin", 0o700), os.WriteFile(jdk+"/bin/java", nil, 0o700), os.WriteFile(jdk+"/release", []byte(`JAVA_VERSION="21.0.8"`), 0o600))
	if _, err := JavaIn(t.Context(), jdk, "3.1.0"); err == nil || !strings.Contains(err.Error(), "install Java 25") {
		t.Errorf("Java 21 for Storm 3.1.0 gives %v", err)
	}
	_, err := JavaIn(t.Context(), jdk, "2.8.3")
	testbed.Must(t, err)
}
