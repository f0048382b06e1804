// SPDX-License-Identifier: Apache-2.0

// This file reads the code blocks of the user docs that programs may rely on.

package releasedapi

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
)

// Documented is the release whose user docs and examples must keep working.
const Documented = "0.7.0"

// Block is a code block in the user docs.
type Block struct {
	// Page is the path of the page in the release's source.
	Page string
	// File is the name under which the page tells the reader to save the block, or is empty.
	File string
	Text string
}

// Blocks returns the blocks of a language in the user docs of a source, in the order of the pages. It fails the test if there are none.
func Blocks(tb testing.TB, source, language string) []Block {
	tb.Helper()
	fenced := regexp.MustCompile("(?ms)(?:`([\\w/]+\\.[a-z]+)`:\n)?^ *```" + language + "\n(.*?)^ *```$")
	files := os.DirFS(source)
	var blocks []Block
	for _, pattern := range []string{"README.md", "python/README.md", "docs/*.md", "docs/*/*.md"} {
		pages, _ := fs.Glob(files, pattern) // The patterns are well-formed.
		for _, page := range pages {
			if path.Dir(page) == "docs/internals" {
				continue
			}
			text, err := fs.ReadFile(files, page)
			if err != nil {
				tb.Fatal(err)
			}
			for _, match := range fenced.FindAllStringSubmatch(string(text), -1) {
				blocks = append(blocks, Block{Page: page, File: match[1], Text: match[2]})
			}
		}
	}
	if len(blocks) == 0 {
		tb.Fatalf("the docs in %s have no %s block", source, language)
	}
	return blocks
}

// Template returns the files that a source's "gust new KIND words" writes, by name, without the copy of the SDK.
func Template(tb testing.TB, source, kind string) map[string]string {
	tb.Helper()
	templates := os.DirFS(path.Join(source, "cmd/gust/internal/scaffold/templates", kind))
	files := map[string]string{}
	err := fs.WalkDir(templates, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := fs.ReadFile(templates, name)
		files[strings.TrimSuffix(name, ".tmpl")] = strings.ReplaceAll(string(text), "{{name}}", "words")
		return err
	})
	if err != nil {
		tb.Fatal(err)
	}
	return files
}
