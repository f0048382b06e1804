// SPDX-License-Identifier: Apache-2.0

// This file computes the digest of a job's inputs.

package main

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"time"
)

// checkout is the source that is being tested. It is not safe for concurrent use.
type checkout struct {
	files    []string // those that git does not ignore
	packages packages
	began    time.Time

	contents map[string]string   // by path
	expanded map[string][]string // by input
}

func newCheckout(files []string, all packages) *checkout {
	return &checkout{
		files: slices.Sorted(slices.Values(files)), packages: all, began: time.Now(),
		contents: map[string]string{}, expanded: map[string][]string{},
	}
}

// digest identifies a job's command and the present state of its inputs. It is empty if a file has changed since the run began,
// because the job may have seen either version.
func (c *checkout) digest(j job, inputs []string) string {
	sum := sha256.New()
	fmt.Fprintln(sum, j.argv, j.env, j.flags, runtime.Version(), os.Geteuid(), os.Getenv("CI"), strings.Fields(os.Getenv("GOFLAGS")))
	for _, input := range slices.Concat(j.inputs, inputs) {
		fmt.Fprintln(sum, input)
		if name, ok := strings.CutPrefix(input, inputEnv); ok {
			fmt.Fprintln(sum, os.Getenv(name))
			continue
		}
		if c.expanded[input] == nil {
			c.expanded[input] = c.expand(input)
		}
		for _, path := range c.expanded[input] {
			info, err := os.Stat(path)
			switch {
			case err != nil:
				fmt.Fprintln(sum, path, "is missing")
			case info.IsDir() && strings.HasPrefix(input, inputFile):
				entries, err := os.ReadDir(path)
				fmt.Fprintln(sum, path, entries, err)
			case !info.Mode().IsRegular():
				fmt.Fprintln(sum, path, info.Mode().Type())
			case info.ModTime().After(c.began):
				return ""
			default:
				fmt.Fprintln(sum, path, info.Mode(), c.content(path))
			}
		}
	}
	return hex.EncodeToString(sum.Sum(nil))
}

// expand returns the paths that an input stands for.
func (c *checkout) expand(input string) (paths []string) {
	kind, argument, _ := strings.Cut(input, " ")
	switch kind += " "; kind {
	case inputMatch, inputOther:
		pattern := regexp.MustCompile(argument)
		return slices.DeleteFunc(slices.Clone(c.files), func(file string) bool { return pattern.MatchString(file) == (kind == inputOther) })
	case inputTests:
		p := c.packages[argument]
		paths = append(paths, "go.mod", filepath.Join(p.module, "go.mod"), filepath.Join(p.module, "go.sum"))
		for _, dir := range slices.Sorted(maps.Keys(c.packages.linked(p.dir))) {
			paths = append(paths, c.packages[dir].files...)
		}
		for _, file := range c.files {
			if c.packages.owner(file) == p.dir && !isProse(file) {
				paths = append(paths, file)
			}
		}
		return append(paths, p.testFiles...)
	case inputTree:
		// The slash makes the walk follow a link to a directory. A path that cannot be read is reported as missing later.
		_ = filepath.WalkDir(argument+"/", func(path string, _ fs.DirEntry, _ error) error {
			if filepath.Base(path) == "__pycache__" {
				return fs.SkipDir
			}
			paths = append(paths, filepath.Clean(path))
			return nil
		})
		return paths
	default:
		return []string{argument}
	}
}

func isProse(file string) bool {
	return strings.HasSuffix(file, ".md") && !strings.Contains(file, "/testdata/")
}

func (c *checkout) content(path string) string {
	if c.contents[path] == "" {
		sum := sha256.New()
		file, err := os.Open(path)
		if err == nil {
			_, err = io.Copy(sum, file)
			_ = file.Close() // it was only read
		}
		c.contents[path] = fmt.Sprintf("%x %v", sum.Sum(nil), err)
	}
	return c.contents[path]
}
