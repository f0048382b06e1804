// SPDX-License-Identifier: Apache-2.0

// This file says whether a Java can run the workers of a Storm release, and finds one that can among those that are installed.

package stormhome

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/gust-stream/gust/config"
)

// Workers describes the Java workers of one release.
type Workers struct {
	Version string
	// LogIn is set if they authenticate, as they do in a secured cluster.
	LogIn bool
}

// CheckLogin returns an error if the workers cannot read their tokens on a major version of Java. Before 2.8.6, Storm calls
// Subject.getSubject for that, which Java 24 and later refuse.
func (w Workers) CheckLogin(java int) error {
	if !w.LogIn || java < 24 || !olderThan(w.Version, 2, 8, 6) {
		return nil
	}
	return fmt.Errorf("a worker of Storm %s cannot log in on Java %d, so all its heartbeats would fail; "+
		"install Java 21 and name it in JAVA_HOME or %s, or use Storm 2.8.6 or newer", w.Version, java, config.GustWorkerJavaHomeMap)
}

// Java returns the Java in a directory, or on the PATH if that is "". The error says why the workers cannot run on it.
func (w Workers) Java(ctx context.Context, javaHome string) (Java, error) {
	java, err := JavaIn(ctx, javaHome, w.Version)
	if err != nil {
		return java, err
	}
	return java, w.CheckLogin(java.Major)
}

// OtherJava returns the directory of the Java that the workers of a release of a home take in place of this machine's default one, or "".
// That is the link "java" beside the release's libraries. Without one, and if the default is unsuitable, it is the newest suitable Java
// that the system's packages have installed.
func (m Machine) OtherJava(ctx context.Context, home string, w Workers) string {
	if linked := filepath.Join(Libraries(home, w.Version), "java"); isDir(linked) {
		return linked
	}
	if _, err := w.Java(ctx, os.Getenv("JAVA_HOME")); err == nil {
		return ""
	}
	installed, _ := filepath.Glob(filepath.Join(m.Root, "usr/lib/jvm/*/release")) // The pattern is valid.
	best := ""
	newest := 0
	for _, file := range installed {
		if java, err := w.Java(ctx, filepath.Dir(file)); err == nil && java.Major > newest {
			best = filepath.Dir(file)
			newest = java.Major
		}
	}
	return best
}

// NewestForJava returns the first of the versions that this machine's default Java can load. If it is too old for the very first, why
// says so. Without a Java that loads any, the result is the first version.
func NewestForJava(ctx context.Context, versions ...string) (version, why string) {
	java, _ := JavaFor(ctx, "Storm", 0) // A missing Java has version 0.
	for i, version := range versions {
		if java.Major < MinJava(version) {
			continue
		}
		if i > 0 {
			why = fmt.Sprintf("Storm %s needs Java %d, and %s is Java %d", versions[0], MinJava(versions[0]), java.Path, java.Major)
		}
		return version, why
	}
	return versions[0], ""
}
