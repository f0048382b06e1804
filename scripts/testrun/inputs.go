// SPDX-License-Identifier: Apache-2.0

// This file finds out what a job depends on.

package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gust-stream/gust/internal/testbed"
)

// An input is one of these kinds, followed by an argument.
const (
	inputTests = "tests "   // all that the test binary of a package is built from, and the package's data
	inputFile  = "file "    // a file's content, or the names in a directory
	inputStat  = "stat "    // a file's content, or that a directory exists
	inputTree  = "tree "    // all below a path
	inputEnv   = "env "     // a variable
	inputMatch = "match "   // the files of the checkout whose paths match a regular expression
	inputOther = "nomatch " // those whose paths do not
)

// What a child process reads is not logged, so a job that starts one depends on all that such a program may read.
const (
	everything = inputMatch + "."
	allCode    = inputOther + `^docs/|^\.github/|\.md$|_test\.go$`
	allPython  = inputMatch + `\.py$`
	allJava    = inputMatch + `\.java$|pom\.xml$|/src/(main|test)/`
)

// loggedInputs returns the inputs in the log that -test.testlogfile writes. dir is the absolute directory in which the test started.
// Outside the checkout only the programs on the PATH count, because the rest is temporary files and /proc.
func loggedInputs(log, root, dir string) (inputs []string) {
	programs := filepath.SplitList(os.Getenv("PATH"))
	for line := range strings.Lines(log) {
		operation, name, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		path := filepath.Clean(name)
		if !filepath.IsAbs(path) {
			path = filepath.Join(dir, name)
		}
		relative, inside := strings.CutPrefix(path, root+"/")
		switch {
		case operation == "getenv":
			inputs = append(inputs, inputEnv+name)
		case operation == "chdir":
			dir = path
		case operation != "open" && operation != "stat":
		case inside && strings.HasPrefix(relative, "scripts/") && filepath.Ext(relative) == "":
			inputs = append(inputs, allCode, inputFile+relative)
		case (inside || path == root) && operation == "open":
			inputs = append(inputs, inputFile+relative)
		case inside:
			inputs = append(inputs, inputStat+relative)
		case slices.Contains(programs, filepath.Dir(path)):
			inputs = append(append(inputs, inputStat+path), readBy(filepath.Base(path))...)
		}
	}
	return inputs
}

// declaredInputs returns the inputs that a test has reported through the testbed.
func declaredInputs(events string) (inputs []string) {
	for line := range strings.Lines(events) {
		if path, ok := strings.CutPrefix(strings.TrimSuffix(line, "\n"), testbed.EventInput+" "); ok {
			inputs = append(append(inputs, inputTree+path), readBy(filepath.Base(path))...)
		}
	}
	return inputs
}

func readBy(program string) []string {
	switch program {
	case "git":
		return []string{everything}
	case "go", "gust", "make":
		return []string{allCode}
	case "python3":
		return []string{allPython}
	case "java", "javac", "mvn":
		return []string{allJava}
	default:
		return nil
	}
}
