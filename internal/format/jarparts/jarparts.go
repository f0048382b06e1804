// SPDX-License-Identifier: Apache-2.0

// This file reads the descriptions that Maven leaves in a JAR.

package jarparts

import (
	"archive/zip"
	"bufio"
	"fmt"
	"io"
	"io/fs"
	"strings"
)

// maxProperties limits what is read of one description.
const maxProperties = 64 << 10

// Artifact has the coordinates of a Maven artifact.
type Artifact struct{ Group, Name, Version string }

// Read returns the artifacts that have left their pom.properties in a JAR. One that was not built with Maven has none.
func Read(path string) (all []Artifact, _ error) {
	jar, err := zip.OpenReader(path)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	defer jar.Close()                                             //nolint:errcheck // nothing was written
	names, _ := fs.Glob(jar, "META-INF/maven/*/*/pom.properties") // The pattern is well-formed.
	for _, name := range names {
		version, err := versionIn(jar, name)
		if err != nil {
			return nil, fmt.Errorf("read %s of %s: %w", name, path, err)
		}
		parts := strings.Split(name, "/")
		all = append(all, Artifact{Group: parts[2], Name: parts[3], Version: version})
	}
	return all, nil
}

func versionIn(jar fs.FS, name string) (string, error) {
	file, err := jar.Open(name)
	if err != nil {
		return "", err
	}
	defer file.Close() //nolint:errcheck // nothing was written
	lines := bufio.NewScanner(io.LimitReader(file, maxProperties))
	for lines.Scan() {
		if version, ok := strings.CutPrefix(lines.Text(), "version="); ok {
			return strings.TrimSpace(version), nil
		}
	}
	return "", lines.Err()
}
