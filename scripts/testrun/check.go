// SPDX-License-Identifier: Apache-2.0

// This file is "make check": it tests and lints what has changed, and then as many of its importers as fit into a time limit.

package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
)

func runCheck(ctx context.Context, o options, logs string) error {
	report := newReport(os.Stdout)
	changed, err := changedFiles(ctx, o.since)
	if err != nil {
		return err
	}
	all, err := listPackages(ctx, nil)
	if err != nil {
		return err
	}
	required, further := planCheck(all, changed)
	fmt.Fprintf(os.Stdout, "== changed files: %d\n", len(changed))
	if o.list {
		printNames(slices.Concat(required, further))
		return nil
	}
	runAll(ctx, required, logs, o.jobs, testLimit, report.ended)
	if len(report.failures) == 0 {
		rest, cancel := context.WithDeadline(ctx, report.began.Add(o.within))
		defer cancel()
		runAll(rest, further, logs, min(o.jobs, runtime.NumCPU()), testLimit, func(r result) {
			if r.err == nil || rest.Err() == nil {
				report.ended(r)
				further = slices.DeleteFunc(further, func(j job) bool { return j.name == r.name })
			}
		})
	}
	if len(further) > 0 {
		fmt.Fprintf(os.Stdout, "== packages NOT tested: %d, the next being %s; run make check again, with ARGS=-within=10m for all\n",
			len(further), further[0].name)
	}
	return report.verdict(ctx.Err() != nil)
}

// changedFiles compares the working tree with a commit. The default is the one at which the branch left its upstream or main.
func changedFiles(ctx context.Context, since string) ([]string, error) {
	for _, branch := range []string{"@{upstream}", "main", "HEAD"} {
		if since == "" {
			out, _ := exec.CommandContext(ctx, "git", "merge-base", "HEAD", branch).Output() // without that branch, the next is tried
			since = strings.TrimSpace(string(out))
		}
	}
	changed, err := git(ctx, "diff", "-z", "--name-only", "--no-renames", cmp.Or(since, "HEAD"), "--")
	if err != nil {
		return nil, err
	}
	added, err := git(ctx, "ls-files", "-z", "--others", "--exclude-standard")
	return append(changed, added...), err
}

// planCheck returns the jobs for the changed files themselves, and those for the importers, the nearest first. If no package has
// changed, all packages count as importers, because tests also read other files. Go's own cache skips the tests that have passed.
func planCheck(all packages, changed []string) (required, further []job) {
	touched, compiled := map[string]bool{}, map[string]bool{}
	for _, file := range changed {
		if dir := all.owner(file); !isProse(file) && (dir != "." || filepath.Ext(file) == ".go") {
			touched[dir] = true
			compiled[dir] = compiled[dir] || !strings.HasSuffix(file, "_test.go") && !strings.Contains(file, "/testdata/")
		}
	}
	if len(changed) > 0 {
		required = append(required, job{name: "lint", notes: true, argv: append([]string{"scripts/lint-changed"}, changed...)})
	}
	distances := map[string]int{}
	for _, dir := range slices.Sorted(maps.Keys(all)) {
		if all[dir].module != "." || len(all[dir].testFiles) == 0 { // the tests of the other modules start clusters
			continue
		}
		for imported, distance := range all.linked(dir) {
			if compiled[imported] {
				distances[dir] = min(distance, cmp.Or(distances[dir], distance))
			}
		}
		j := job{name: dir, dir: dir, argv: []string{"go", "test", "-short", "-v", "-vet=off", "-ldflags=-w", "."}}
		switch {
		case touched[dir], strings.HasPrefix(filepath.Base(dir), "arch"): // the tests of the architecture read every file
			required = append(required, j)
		case distances[dir] > 0, len(touched) == 0, slices.Contains(changed, "go.mod"):
			further = append(further, j)
		}
	}
	slices.SortStableFunc(further, func(a, b job) int {
		return cmp.Or(distances[a.dir]-distances[b.dir], len(all[a.dir].tests)-len(all[b.dir].tests))
	})
	return required, further
}
