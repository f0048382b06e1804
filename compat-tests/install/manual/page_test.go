// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file takes the commands out of a page.

package manual

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// page holds the blocks of commands of a page that its test has not taken yet.
type page struct {
	t      *testing.T
	name   string
	blocks []string
}

// readPage reads a page. The test fails if it ends without having taken every block.
func readPage(t *testing.T, name string) *page {
	t.Helper()
	p := &page{t: t, name: name}
	for _, block := range regexp.MustCompile("(?ms)^ *```(\\w*)\n(.*?)^ *```$").FindAllStringSubmatch(string(checkout(t, name)), -1) {
		switch block[1] {
		case "sh":
			p.blocks = append(p.blocks, block[2])
		case "go", "python", "yaml", "ini", "text":
		default:
			t.Errorf("%s: mark this block as sh if it has commands, or else with its language:\n%s", name, block[2])
		}
	}
	t.Cleanup(func() {
		if len(p.blocks) > 0 && !t.Failed() {
			t.Errorf("%s has commands that no test runs:\n%s", name, strings.Join(p.blocks, "\n"))
		}
	})
	return p
}

// take returns the first remaining block that contains a text.
func (p *page) take(text string) string {
	p.t.Helper()
	i := slices.IndexFunc(p.blocks, func(block string) bool { return strings.Contains(block, text) })
	if i < 0 {
		p.t.Fatalf("%s has no block with %q", p.name, text)
	}
	block := p.blocks[i]
	p.blocks = slices.Delete(p.blocks, i, i+1)
	return block
}

// leaveOut takes a block that this test does not run.
func (p *page) leaveOut(text, reason string) {
	p.t.Helper()
	p.t.Logf("%s: not run, because %s:\n%s", p.name, reason, p.take(text))
}

func expect(t *testing.T, output, pattern string) {
	t.Helper()
	if !regexp.MustCompile(pattern).MatchString(output) {
		t.Fatalf("want %s in:\n%s", pattern, output)
	}
}
