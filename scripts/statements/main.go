// SPDX-License-Identifier: Apache-2.0

// This file applies the rules to the changed lines and prints the findings.

package main

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
)

// baseCommit is release 0.3.0. The lines that it already had are exempt.
const baseCommit = "f870b8cf"

func main() {
	reports, err := run(context.Background(), ".", baseCommit, os.Args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, "statements:", err)
		os.Exit(2)
	}
	for _, report := range reports {
		fmt.Fprintln(os.Stderr, report)
	}
	if len(reports) > 0 {
		os.Exit(1)
	}
}

// run returns a report for each finding on a line that has changed since base. If only is not empty, it skips all other files.
func run(ctx context.Context, root, base string, only []string) ([]string, error) {
	changed, err := changedLines(ctx, root, base)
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
			if changed[name][f.line] {
				reports = append(reports, fmt.Sprintf("%s:%d: %s", name, f.line, f.message))
			}
		}
	}
	return reports, nil
}
