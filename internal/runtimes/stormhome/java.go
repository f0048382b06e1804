// SPDX-License-Identifier: Apache-2.0

// This file finds Java and compares its version with what a Storm release needs.

package stormhome

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// Java is a Java runtime.
type Java struct {
	Path  string
	Major int // 8, 11, 17 and so on; 0 if the runtime does not say
}

// MinJava is the oldest Java that can load the classes of a Storm release.
func MinJava(stormVersion string) int {
	switch version := numbers(stormVersion); {
	case stormVersion == "3.0.0-SNAPSHOT": // the requirement was raised shortly before the release
		return 21
	case slices.Compare(version, []int{3}) >= 0:
		return 25
	case slices.Compare(version, []int{2, 8}) >= 0:
		return 17
	case slices.Compare(version, []int{2, 6}) >= 0:
		return 11
	}
	return 8
}

// olderThan reports whether a version is known, and before the release with the given numbers.
func olderThan(version string, release ...int) bool {
	known := numbers(version)
	return len(known) > 0 && slices.Compare(known, release) < 0
}

// CanCallNimbus reports whether a Storm release can open a connection to Nimbus on a major version of Java. Before 2.8.1 it calls
// Subject.getSubject even without authentication. A release whose number is unknown is assumed to work.
func CanCallNimbus(stormVersion string, java int) bool {
	return java < 24 || !olderThan(stormVersion, 2, 8, 1)
}

// AccessOptions returns the options that let Storm's libraries use sun.misc.Unsafe and native code on a major version of Java. From Java 24
// on, a JVM otherwise prints warnings about both.
func AccessOptions(java int) []string {
	if java < 24 {
		return nil
	}
	return []string{"--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow"}
}

// FindJava returns the Java of $JAVA_HOME, or else of the PATH, as Storm chooses it. The error says why that one cannot
// run a Storm release, and what to do.
func FindJava(ctx context.Context, stormVersion string) (Java, error) {
	return JavaIn(ctx, os.Getenv("JAVA_HOME"), stormVersion)
}

// JavaIn is FindJava with a directory in place of $JAVA_HOME.
func JavaIn(ctx context.Context, home, stormVersion string) (Java, error) {
	return javaIn(ctx, home, "Storm "+stormVersion, MinJava(stormVersion))
}

// JavaFor is FindJava for something other than Storm, which the error names, and which needs at least the given version.
func JavaFor(ctx context.Context, user string, least int) (Java, error) {
	return javaIn(ctx, os.Getenv("JAVA_HOME"), user, least)
}

func javaIn(ctx context.Context, home, user string, least int) (Java, error) {
	hint := " (on Debian: apt-get install default-jre-headless)"
	if least > 17 {
		hint = " (on Debian 13: apt-get install openjdk-25-jre-headless)"
	}
	advice := fmt.Sprintf("install Java %d or newer%s, or set JAVA_HOME to one", least, hint)
	command := "java"
	if home != "" {
		command = filepath.Join(home, "bin", "java")
	}
	path, err := exec.LookPath(command)
	switch {
	case err != nil && home != "":
		return Java{}, fmt.Errorf("no Java: JAVA_HOME is %s, which has no bin/java; set it to Java %d or newer, or unset it to use the PATH", home, least)
	case err != nil:
		return Java{}, fmt.Errorf("no Java: java is not on the PATH and JAVA_HOME is not set; %s", advice)
	}
	java := Java{Path: path}
	if java.Major, err = javaMajor(ctx, path); err != nil {
		return java, fmt.Errorf("%s does not start (%w); %s", path, err, advice)
	}
	if java.Major != 0 && java.Major < least {
		return java, fmt.Errorf("%s is Java %d, which is too old for %s; %s", path, java.Major, user, advice)
	}
	return java, nil
}

// javaMajor reads the version from the runtime's file "release". Only a wrapper, which has none, is started and asked.
func javaMajor(ctx context.Context, java string) (int, error) {
	if binary, err := filepath.EvalSymlinks(java); err == nil {
		text, _ := os.ReadFile(filepath.Join(filepath.Dir(filepath.Dir(binary)), "release"))
		if major := majorAfter("\n"+string(text), "\nJAVA_VERSION=\""); major != 0 {
			return major, nil
		}
	}
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	cmd := exec.CommandContext(ctx, java, "-version")
	cmd.WaitDelay = time.Second
	said, err := cmd.CombinedOutput()
	if err != nil && ctx.Err() == nil {
		first, _, _ := strings.Cut(strings.TrimSpace(string(said)), "\n")
		return 0, fmt.Errorf("%w: %.200s", err, first)
	}
	return majorAfter(string(said), ` version "`), nil
}

// majorAfter reads the major version that follows a prefix; Java 8 calls itself 1.8.
func majorAfter(text, prefix string) int {
	_, rest, _ := strings.Cut(text, prefix)
	version, _, _ := strings.Cut(rest, `"`)
	switch n := numbers(version); {
	case len(n) > 1 && n[0] == 1:
		return n[1]
	case len(n) > 0:
		return n[0]
	}
	return 0
}
