// SPDX-License-Identifier: Apache-2.0

// This file type-checks the Go programs of the documented release against today's module. Compiling a dataflow would take much longer.

package releasedapi_test

import (
	"errors"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/releasedapi"
)

const module = "github.com/gust-stream/gust/"

// goPrograms has the texts of files, by package and name. The name of an example's package is its import path.
type goPrograms map[string]map[string]string

func (p goPrograms) add(pkg, file, text string) {
	if p[pkg] == nil {
		p[pkg] = map[string]string{}
	}
	p[pkg][file] = text
}

func TestDocumentedGoProgramsCompile(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	source := releasedapi.Source(t, releasedapi.Documented)
	programs := goPrograms{}
	programs.addBlocks(t, source)
	programs.addExamples(t, source)
	for _, kind := range []string{"go", "dataflow"} {
		for name, text := range releasedapi.Template(t, source, kind) {
			if path.Ext(name) == ".go" {
				programs.add("gust new "+kind, name, text)
			}
		}
	}
	const broken = "a program that uses a missing name"
	programs.add(broken, "main.go", `package main; import "`+module+`program"; func main() { program.Missing() }`)

	c := newChecker(t, programs)
	for name := range programs {
		_, err := c.Import(name)
		if name != broken && err != nil {
			t.Errorf("%s no longer compiles:\n%v", name, err)
		}
		if name == broken && err == nil {
			t.Errorf("%s compiles", name)
		}
	}
}

// addBlocks adds the files that the pages show, and puts each fragment where its page says that it belongs.
func (p goPrograms) addBlocks(t *testing.T, source string) {
	t.Helper()
	for _, b := range releasedapi.Blocks(t, source, "go") {
		switch {
		case b.File != "":
			p.add(path.Join(b.Page, path.Dir(b.File)), b.File, b.Text)
		case b.Page == "docs/develop/dataflow.md":
			files := p[b.Page+"/stream"]
			files["stream/main.go"] = strings.Replace(files["stream/main.go"], "\tprogram.Main", b.Text+"\tprogram.Main", 1)
		case b.Page == "docs/develop/go.md":
			p.add(b.Page, "kafka.go", `package main; import "`+module+`multilang/component/kafkaspout"
				func _() (any, error) { topology := topology(); `+b.Text+` return spout, err }`)
		case b.Page == "docs/multi-site/dataflows.md":
			declarations, _, _ := strings.Cut(p["docs/develop/dataflow.md"]["main.go"], "func main()")
			p.add(b.Page, "main.go", declarations+b.Text)
		default:
			t.Fatalf("%s has a fragment that is not checked:\n%s", b.Page, b.Text)
		}
	}
}

// addExamples adds the examples without their tests, which use the testbed.
func (p goPrograms) addExamples(t *testing.T, source string) {
	t.Helper()
	for _, file := range slices.Concat(glob(t, source+"/examples/*/*.go"), glob(t, source+"/examples/*/*/*.go")) {
		if !strings.HasSuffix(file, "_test.go") {
			p.add(module+strings.TrimPrefix(filepath.Dir(file), source+"/"), filepath.Base(file), read(t, file))
		}
	}
}

// checker imports the programs from their source, and all other packages as today's module compiles them.
type checker struct {
	positions *token.FileSet
	programs  map[string][]*ast.File
	compiled  types.Importer
}

func newChecker(t *testing.T, programs goPrograms) checker {
	t.Helper()
	c := checker{positions: token.NewFileSet(), programs: map[string][]*ast.File{}}
	imported := map[string]bool{}
	for pkg, files := range programs {
		for name, text := range files {
			file, err := parser.ParseFile(c.positions, name, text, parser.SkipObjectResolution)
			testbed.Must(t, err)
			c.programs[pkg] = append(c.programs[pkg], file)
			for _, spec := range file.Imports {
				imported[strings.Trim(spec.Path.Value, `"`)] = true
			}
		}
	}
	maps.DeleteFunc(imported, func(pkg string, _ bool) bool { return programs[pkg] != nil })
	list := []string{"go", "list", "-export", "-f", "{{.ImportPath}} {{.Export}}"}
	exports := map[string]string{}
	for _, line := range output(t, slices.AppendSeq(list, maps.Keys(imported))...) {
		pkg, file, _ := strings.Cut(line, " ")
		exports[pkg] = file
	}
	c.compiled = importer.ForCompiler(c.positions, "gc", func(pkg string) (io.ReadCloser, error) { return os.Open(exports[pkg]) })
	return c
}

func (c checker) Import(name string) (*types.Package, error) {
	if c.programs[name] == nil {
		return c.compiled.Import(name)
	}
	var faults []error
	config := types.Config{Importer: c, Error: func(err error) { faults = append(faults, err) }}
	pkg, _ := config.Check(name, c.positions, c.programs[name], nil) // Its error is the first of the faults.
	return pkg, errors.Join(faults...)
}
