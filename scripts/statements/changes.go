// SPDX-License-Identifier: Apache-2.0

// This file asks git which lines have changed.

package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

// changedLines returns, for each file of the working tree that matches a pattern, the numbers of the lines that are new or changed since base.
func changedLines(ctx context.Context, root, base, pattern string) (map[string]map[int]bool, error) {
	// A private index that lists the untracked files too lets git follow a rename that is not staged yet.
	dir, err := os.MkdirTemp("", "statements")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // A leftover temporary directory does no harm.
	git := func(args ...string) (string, error) {
		var stderr bytes.Buffer
		cmd := exec.CommandContext(ctx, "git", append([]string{"-C", root, "-c", "core.quotePath=false"}, args...)...)
		cmd.Env = append(os.Environ(), "GIT_INDEX_FILE="+filepath.Join(dir, "index"))
		cmd.Stderr = &stderr
		out, err := cmd.Output()
		if err != nil {
			return "", fmt.Errorf("git %s: %w: %s", args[0], err, bytes.TrimSpace(stderr.Bytes()))
		}
		return string(out), nil
	}
	if _, err := git("cat-file", "-e", base); err != nil {
		return nil, fmt.Errorf("find commit %s, which needs a full clone: %w", base, err)
	}
	if _, err := git("add", "--intent-to-add", "--", pattern); err != nil {
		return nil, err
	}
	diff, err := git("diff", "--find-renames", "-l0", "--unified=0", "--inter-hunk-context=0", "--no-color", "--no-ext-diff", "--dst-prefix=b/", base, "--", pattern)
	if err != nil {
		return nil, err
	}
	return addedLines(diff)
}

// addedLines returns the numbers of the lines that a diff without context adds to each file.
func addedLines(diff string) (map[string]map[int]bool, error) {
	files := map[string]map[int]bool{}
	lines := map[int]bool{}
	for line := range strings.Lines(diff) {
		if name, ok := strings.CutPrefix(line, "+++ b/"); ok {
			lines = map[int]bool{}
			files[strings.TrimRight(name, "\t\n")] = lines
		}
		if !strings.HasPrefix(line, "@@ ") {
			continue
		}
		first, count, err := addedRange(line)
		if err != nil {
			return nil, fmt.Errorf("read the hunk header %q: %w", line, err)
		}
		for i := range count {
			lines[first+i] = true
		}
	}
	return files, nil
}

// addedRange reads the second range of a hunk header such as "@@ -1,2 +3,4 @@". A range without a count has one line.
func addedRange(header string) (first, count int, err error) {
	_, rest, _ := strings.Cut(header, " +")
	span, _, _ := strings.Cut(rest, " ")
	firstText, countText, hasCount := strings.Cut(span, ",")
	first, err = strconv.Atoi(firstText)
	if err != nil || !hasCount {
		return first, 1, err
	}
	count, err = strconv.Atoi(countText)
	return first, count, err
}
