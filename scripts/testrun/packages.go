// SPDX-License-Identifier: Apache-2.0

// This file lists the Go packages of the checkout and their imports.

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

const (
	modulePath = "github.com/gust-stream/gust"
	// divideDirective in a test file makes each test of the package a job of its own. It suits long tests that run one after the other.
	divideDirective = "\n//testrun:divide"
	// quickDirective, as the last line of the comment on a test of a cluster, puts that test into "make test".
	quickDirective = "\n//testrun:quick"
)

// goPackage is a package of one of the three modules. All its paths start at the root of the checkout.
type goPackage struct {
	module, dir          string
	files, testFiles     []string // files includes the embedded ones
	imports, testImports []string // the directories of those in the checkout
	tests, targets       []string
	quick                map[string]bool // the tests of "make test"
	divided              bool
}

// packages has each package under its directory.
type packages map[string]goPackage

func listPackages(ctx context.Context, tags []string) (packages, error) {
	all := packages{}
	for _, module := range []string{".", "compat-tests", "bench"} {
		const fields = "-json=ImportPath,GoFiles,SFiles,EmbedFiles,TestGoFiles,XTestGoFiles,Imports,TestImports,XTestImports"
		list := exec.CommandContext(ctx, "go", slices.Concat([]string{"list", "-e", fields}, tags, []string{"./..."})...)
		list.Dir, list.Stderr = module, os.Stderr
		out, err := list.Output()
		for decoder := json.NewDecoder(bytes.NewReader(out)); err == nil && decoder.More(); {
			err = all.decode(module, decoder)
		}
		if err != nil {
			return nil, fmt.Errorf("list the packages of %s: %w", module, err)
		}
	}
	return all, nil
}

func (all packages) decode(module string, decoder *json.Decoder) error {
	var l struct {
		ImportPath                                             string
		GoFiles, SFiles, EmbedFiles, TestGoFiles, XTestGoFiles []string
		Imports, TestImports, XTestImports                     []string
	}
	if err := decoder.Decode(&l); err != nil {
		return err
	}
	p := goPackage{
		module: module, dir: filepath.Join(".", strings.TrimPrefix(l.ImportPath, modulePath)),
		imports: directories(l.Imports), testImports: directories(slices.Concat(l.TestImports, l.XTestImports)),
		quick: map[string]bool{},
	}
	for _, name := range slices.Concat(l.GoFiles, l.SFiles, l.EmbedFiles) {
		p.files = append(p.files, filepath.Join(p.dir, name))
	}
	for _, name := range slices.Concat(l.TestGoFiles, l.XTestGoFiles) {
		source, err := os.ReadFile(filepath.Join(p.dir, name))
		if err != nil {
			return err
		}
		p.testFiles = append(p.testFiles, filepath.Join(p.dir, name))
		p.addTests(string(source))
	}
	all[p.dir] = p
	return nil
}

var testFunction = regexp.MustCompile(`\nfunc ((Test|Fuzz|Example)\w*)\(`)

// addTests notes the tests in the source of a file. A test of the main module is quick unless it calls testbed.Long. The other modules
// start clusters, so their tests are quick only with a directive.
func (p *goPackage) addTests(source string) {
	p.divided = p.divided || strings.Contains(source, divideDirective)
	for _, at := range testFunction.FindAllStringSubmatchIndex(source, -1) {
		name := source[at[2]:at[3]]
		if name == "TestMain" {
			continue
		}
		p.tests = append(p.tests, name)
		if strings.HasPrefix(name, "Fuzz") {
			p.targets = append(p.targets, name)
		}
		if p.module == "." {
			body, _, _ := strings.Cut(source[at[1]:], "\nfunc ")
			p.quick[name] = !strings.Contains(body, "testbed.Long(")
		} else {
			p.quick[name] = strings.HasSuffix(source[:at[0]], quickDirective)
		}
	}
}

func directories(imports []string) (dirs []string) {
	for _, path := range imports {
		if rest, ok := strings.CutPrefix(path, modulePath); ok {
			dirs = append(dirs, filepath.Join(".", rest))
		}
	}
	return dirs
}

// linked returns the packages in the test binary of one, each with the length of the shortest chain of imports to it.
func (all packages) linked(dir string) map[string]int {
	distances := map[string]int{dir: 0}
	for queue := []string{dir}; len(queue) > 0; queue = queue[1:] {
		imports := all[queue[0]].imports
		if queue[0] == dir {
			imports = slices.Concat(imports, all[dir].testImports)
		}
		for _, next := range imports {
			if _, seen := distances[next]; !seen {
				distances[next] = distances[queue[0]] + 1
				queue = append(queue, next)
			}
		}
	}
	return distances
}

// owner returns the directory of the nearest package above a file.
func (all packages) owner(file string) string {
	dir := filepath.Dir(file)
	for dir != "." && all[dir].dir == "" {
		dir = filepath.Dir(dir)
	}
	return dir
}

// git runs a command that prints names, each followed by a zero byte.
func git(ctx context.Context, args ...string) ([]string, error) {
	cmd := exec.CommandContext(ctx, "git", args...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("git %s: %w", strings.Join(args, " "), err)
	}
	return strings.FieldsFunc(string(out), func(r rune) bool { return r == 0 }), nil
}
