// SPDX-License-Identifier: Apache-2.0

// This file reads transcripts, and compares the decisions.

package transcript

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

// Event is the words of a line before its arrow.
type Event []string

// Number returns a word as a number, or 0.
func (e Event) Number(i int) int {
	n, _ := strconv.Atoi(e[i])
	return n
}

// Setting returns the number in a word such as timeout=30, or 0.
func (e Event) Setting(name string) int {
	for _, word := range e {
		if value, found := strings.CutPrefix(word, name+"="); found {
			n, _ := strconv.Atoi(value)
			return n
		}
	}
	return 0
}

// Play passes each event of the transcripts in a directory to handle, which returns its decision.
func Play(tb testing.TB, dir string, handle func(Event) string) {
	tb.Helper()
	root, err := testbed.Root()
	testbed.Must(tb, err)
	files, err := filepath.Glob(filepath.Join(root, "java/src/test/resources/transcripts", dir, "*.txt"))
	if len(files) == 0 {
		tb.Fatalf("%s has no transcripts: %v", dir, err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		testbed.Must(tb, err)
		for i, line := range strings.Split(string(text), "\n") {
			if line == "" || strings.HasPrefix(line, "#") {
				continue
			}
			event, want, _ := strings.Cut(line, "->")
			if got := handle(strings.Fields(event)); got != strings.TrimSpace(want) {
				tb.Errorf("%s:%d: %s: got %q", filepath.Base(file), i+1, line, got)
			}
		}
	}
}
