// SPDX-License-Identifier: Apache-2.0

// This file finds what tests need and make targets lay out.

package harness

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/gust-stream/gust/internal/testbed"
)

// Version is the Storm release that gust is compared with.
var Version = testbed.Version //nolint:gochecknoglobals // one release for a whole run

// Jar is the JAR of the topologies: $GUST_TOPOLOGIES, else the one that Maven
// made in compat-tests/topologies/target.
func Jar() (string, error) {
	return testbed.Find("GUST_TOPOLOGIES", filepath.Join("compat-tests", "topologies", "target", "compat-topologies.jar"), "",
		"make topologies")
}

// Java returns the java command, which is that of JAVA_HOME if it is set.
func Java() string {
	if dir := os.Getenv("JAVA_HOME"); dir != "" {
		return filepath.Join(dir, "bin", "java")
	}
	return "java"
}

// Release is the version of the Storm home.
func Release(home string) (string, error) {
	text, err := os.ReadFile(filepath.Join(home, "RELEASE"))
	if err != nil {
		return "", fmt.Errorf("read version of Storm home: %w", err)
	}
	return strings.TrimSpace(string(text)), nil
}
