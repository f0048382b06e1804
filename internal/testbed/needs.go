// SPDX-License-Identifier: Apache-2.0

// This file lets a test state what it needs beyond Go.

package testbed

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// LeftOut begins the message of a test that lacks something. "make test" lists these messages.
const LeftOut = "left out: "

// Missing skips the test, for a reason that says what it needs and how to get that. If CI is set, it fails the test instead.
func Missing(tb testing.TB, reason string) {
	tb.Helper()
	if os.Getenv("CI") != "" {
		tb.Fatalf("%s (CI is set, so no test may be skipped)", reason)
	}
	tb.Skip(LeftOut + reason)
}

// MissingMain is [Missing] for a TestMain. It returns the exit code.
func MissingMain(reason string) int {
	if os.Getenv("CI") != "" {
		fmt.Fprintf(os.Stdout, "FAIL: %s (CI is set, so no test may be skipped)\n", reason)
		return 1
	}
	fmt.Fprintln(os.Stdout, LeftOut+reason)
	return 0
}

// NeedRoot states that the test needs root for a purpose such as "to mount a disk".
func NeedRoot(tb testing.TB, purpose string) {
	tb.Helper()
	if os.Geteuid() != 0 {
		Missing(tb, "needs root "+purpose)
	}
}

// NeedProgram returns the path of a program that the test needs. maker is the command that installs it, such as "make setup".
func NeedProgram(tb testing.TB, name, maker string) string {
	tb.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		Missing(tb, fmt.Sprintf("needs the program %s (%s installs it)", name, maker))
	}
	return path
}

// NeedJava states that the test needs a JDK.
func NeedJava(tb testing.TB) {
	tb.Helper()
	NeedProgram(tb, "java", "make setup")
	NeedProgram(tb, "javac", "make setup")
}

// UseJava17 makes Java 17 the JDK of all processes that the test starts. Storm 2.8 and Spark 4.1 cannot log in on Java 24 or later.
func UseJava17(tb testing.TB) {
	tb.Helper()
	home, err := filepath.EvalSymlinks(NeedPart(tb, "build/jdk-17", "make storm2"))
	Must(tb, err)
	tb.Setenv("JAVA_HOME", home)
	tb.Setenv("PATH", filepath.Join(home, "bin")+string(filepath.ListSeparator)+os.Getenv("PATH"))
}

// Storm2Home returns the Storm home of Storm 2.8. The first release of gust does not start with the defaults of a later Storm.
func Storm2Home(tb testing.TB) string {
	tb.Helper()
	return NeedPart(tb, "build/storm-home/"+Storm2, "make storm2")
}

// UseStorm2 makes Storm 2.8 the Storm home and the stock Storm, and Java 17 the JDK, of all processes that the test starts.
func UseStorm2(tb testing.TB) {
	tb.Helper()
	tb.Setenv("GUST_STORM_HOME", Storm2Home(tb))
	tb.Setenv("GUST_STORM_STOCK", NeedPart(tb, "build/storm-stock/"+Storm2, "make storm2"))
	UseJava17(tb)
}

// UseOlderStorm makes an older release the Storm home of all processes that the test starts. Before 2.8.1, Storm cannot call Nimbus on
// Java 24 or later, so they also get Java 17.
func UseOlderStorm(tb testing.TB, release string) {
	tb.Helper()
	tb.Setenv("GUST_STORM_HOME", NeedPart(tb, "build/storm-home/"+release, "make storm-older"))
	UseJava17(tb)
}

// Need returns the path of a downloaded part. find is [Home], [Stock], or another function that calls [Find].
func Need(tb testing.TB, find func() (string, error)) string {
	tb.Helper()
	path, err := find()
	if errors.Is(err, fs.ErrNotExist) {
		Missing(tb, err.Error())
	}
	if err != nil {
		tb.Fatal(err)
	}
	return path
}

// NeedPython states that the test needs Python.
func NeedPython(tb testing.TB) {
	tb.Helper()
	NeedProgram(tb, "python3", "make setup")
}

// NeedMultilang returns the directory with storm.py, storm.js and a Python environment that has pystorm and streamparse.
func NeedMultilang(tb testing.TB) string {
	tb.Helper()
	NeedPython(tb)
	return Need(tb, func() (string, error) {
		return Find("GUST_MULTILANG_CHILDREN", "build/multilang", "storm.py", "make multilang-children")
	})
}

// Long leaves a test that takes many seconds out of "go test -short", which "make check" runs.
func Long(tb testing.TB) {
	tb.Helper()
	if testing.Short() {
		tb.Skip("takes too long for -short")
	}
}

// NeedPart returns the absolute path of a part such as "build/kafka". maker is the command that lays it out.
func NeedPart(tb testing.TB, inside, maker string) string {
	tb.Helper()
	return Need(tb, func() (string, error) { return Find("", inside, "", maker) })
}
