// SPDX-License-Identifier: Apache-2.0

// This file applies the rules to the changed lines and prints the findings.

package main

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
)

// baseCommit is the last commit before the newest rule. The lines that it already had are exempt.
const baseCommit = "94d56006"

func main() {
	java := flag.Bool("java", false, "print the Checkstyle suppressions for the unchanged lines of Java files")
	flag.Parse()
	if *java {
		changed, err := changedLines(context.Background(), ".", baseCommit, "*.java")
		exitOn(err)
		fmt.Fprint(os.Stdout, suppressions(changed))
		return
	}
	reports, err := run(context.Background(), ".", baseCommit, flag.Args())
	exitOn(err)
	for _, report := range reports {
		fmt.Fprintln(os.Stderr, report)
	}
	if len(reports) > 0 {
		os.Exit(1)
	}
}

func exitOn(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "statements:", err)
		os.Exit(2)
	}
}

// run returns a report for each finding on a line that has changed since base. If only is not empty, it skips all other files.
func run(ctx context.Context, root, base string, only []string) ([]string, error) {
	changed, err := changedLines(ctx, root, base, "*.go")
	if err != nil {
		return nil, err
	}
	var reports []string
	for _, name := range slices.Sorted(maps.Keys(changed)) {
		named := slices.ContainsFunc(only, func(arg string) bool { return filepath.Clean(arg) == name })
		if len(only) > 0 && !named {
			continue
		}
		source, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			return nil, err
		}
		findings, err := check(name, source)
		if err != nil {
			return nil, err
		}
		for _, f := range findings {
			if touches(f, changed[name]) {
				reports = append(reports, fmt.Sprintf("%s:%d: %s", name, f.first, f.message))
			}
		}
	}
	return reports, nil
}

// touches reports whether one of a finding's lines is in a set.
func touches(f finding, lines map[int]bool) bool {
	for line := f.first; line <= f.last; line++ {
		if lines[line] {
			return true
		}
	}
	return false
}
