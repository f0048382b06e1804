// SPDX-License-Identifier: Apache-2.0

// This file compares a list with that of the releases, or adds to it.

package releasedapi

import (
	"embed"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// recordEnv names the directory into which Keeps writes the union of both lists, instead of comparing them.
const recordEnv = "GUST_RECORD_RELEASE"

//go:embed testdata/*.txt
var lists embed.FS

// List returns the lines of one of the releases' lists.
func List(tb testing.TB, name string) []string {
	tb.Helper()
	text, err := lists.ReadFile("testdata/" + name + ".txt")
	if err != nil || len(text) == 0 {
		tb.Fatalf("the release has no list of %s: %v", name, err)
	}
	return strings.Split(strings.TrimSpace(string(text)), "\n")
}

// Keeps fails the test for each line of the releases' list that today's list lacks.
func Keeps(tb testing.TB, name string, today []string) {
	tb.Helper()
	today = slices.Compact(slices.Sorted(slices.Values(today)))
	if dir := os.Getenv(recordEnv); dir != "" {
		if err := addLines(filepath.Join(dir, name+".txt"), today); err != nil {
			tb.Fatal(err)
		}
		return
	}
	for _, line := range List(tb, name) {
		if _, kept := slices.BinarySearch(today, line); !kept {
			tb.Errorf("a release had this among its %s, and users may depend on it: %s", name, line)
		}
	}
}

// addLines merges lines into a sorted file, which need not exist.
func addLines(path string, lines []string) error {
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	all := append(strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' }), lines...)
	slices.Sort(all)
	return os.WriteFile(path, []byte(strings.Join(slices.Compact(all), "\n")+"\n"), 0o644)
}
