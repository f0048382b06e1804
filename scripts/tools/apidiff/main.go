// SPDX-License-Identifier: Apache-2.0

// This file loads the two versions, accounts for moved types and prints the result.

package main

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/packages"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: apidiff OLD_DIRECTORY NEW_DIRECTORY")
		os.Exit(2)
	}
	if err := compare(os.Args[1], os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, "apidiff:", err)
		os.Exit(1)
	}
}

// module is one version of the module.
type module struct {
	path     string
	packages map[string]*types.Package // by import path
}

func (m module) api() *apidiff.Module {
	return &apidiff.Module{Path: m.path, Packages: slices.Collect(maps.Values(m.packages))}
}

func compare(oldDir, newDir string) error {
	// With NeedDeps, the types come from the source. That is much cheaper than compiling a version that nothing else builds.
	before, err := load(oldDir, packages.NeedImports|packages.NeedDeps)
	if err != nil {
		return err
	}
	after, err := load(newDir, 0)
	if err != nil {
		return err
	}
	followInternalMoves(before)
	maps.DeleteFunc(before.packages, func(path string, _ *types.Package) bool {
		return slices.Contains(strings.Split(path, "/"), "internal")
	})
	followMoves(before, after)
	var breaks []string
	for _, change := range apidiff.ModuleChanges(before.api(), after.api()).Changes {
		if !change.Compatible {
			breaks = append(breaks, "- "+change.Message)
		}
	}
	if len(breaks) > 0 {
		return errors.New("these changes break programs that were written for the old version:\n" + strings.Join(breaks, "\n"))
	}
	return nil
}

func load(dir string, mode packages.LoadMode) (module, error) {
	mode |= packages.NeedName | packages.NeedTypes | packages.NeedModule
	loaded, err := packages.Load(&packages.Config{Dir: dir, Mode: mode, ParseFile: parseDeclarations}, "./...")
	if err != nil {
		return module{}, fmt.Errorf("load %s: %w", dir, err)
	}
	for p := range packages.Postorder(loaded) {
		// Without their bodies, functions are incomplete and imports are unused. Such errors are soft, and leave all types valid.
		if !slices.ContainsFunc(p.TypeErrors, func(e types.Error) bool { return !e.Soft }) {
			p.Errors = slices.DeleteFunc(p.Errors, func(e packages.Error) bool { return e.Kind == packages.TypeError })
		}
	}
	if len(loaded) == 0 || packages.PrintErrors(loaded) > 0 {
		return module{}, fmt.Errorf("load %s: it has no packages, or they do not compile", dir)
	}
	m := module{path: loaded[0].Module.Path, packages: map[string]*types.Package{}}
	for _, p := range loaded {
		m.packages[p.PkgPath] = p.Types
	}
	return m, nil
}

// parseDeclarations leaves out the bodies of functions, whose types would take most of the time to check.
func parseDeclarations(files *token.FileSet, name string, source []byte) (*ast.File, error) {
	file, err := parser.ParseFile(files, name, source, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	for _, declaration := range file.Decls {
		if function, ok := declaration.(*ast.FuncDecl); ok {
			function.Body = nil
		}
	}
	return file, nil
}

// followInternalMoves gives their present paths to the internal packages that have moved and whose types occur in exported signatures.
// No program outside the module could name the old paths.
func followInternalMoves(before module) {
	for from, to := range map[string]string{
		"account": "sys/osuser", "audit": "security/audit", "histogram": "telemetry/histogram", "openfiles": "sys/fdlimit", "sasl": "identity/sasl",
	} {
		if old := before.packages[before.path+"/internal/"+from]; old != nil {
			*old = *types.NewPackage(before.path+"/internal/"+to, filepath.Base(to))
		}
	}
}

// followMoves finds each old type whose name is now an alias of another type of the module, and rewrites the old version as
// if the type had always had that name and place. Signatures that mention the type then match, and its fields and methods are
// compared as part of the package to which it has moved.
func followMoves(before, after module) {
	for _, path := range slices.Sorted(maps.Keys(before.packages)) {
		old, current := before.packages[path], after.packages[path]
		if current == nil {
			continue
		}
		for _, name := range old.Scope().Names() {
			moved, ok := old.Scope().Lookup(name).(*types.TypeName)
			if !ok || !moved.Exported() || moved.IsAlias() || moved.Pkg() != old {
				continue
			}
			target := definition(current.Scope().Lookup(name))
			if target == nil || target.Pkg() == nil || target == current.Scope().Lookup(name) || after.packages[target.Pkg().Path()] == nil {
				continue
			}
			home := before.packages[target.Pkg().Path()]
			if home == nil {
				home = types.NewPackage(target.Pkg().Path(), target.Pkg().Name())
				before.packages[home.Path()] = home
			}
			// Two old types that have become one are left for the library to report.
			if target.Exported() && home.Scope().Lookup(target.Name()) == nil {
				*moved = *types.NewTypeName(moved.Pos(), home, target.Name(), moved.Type())
				home.Scope().Insert(moved)
				resolveGenericAlias(current.Scope().Lookup(name), target)
				followUnexported(old, current, home, target.Pkg())
			}
		}
	}
}

// followUnexported moves to home each unexported type of old that current no longer has, and that destination has instead. Such a type
// can have no alias, but may be part of an exported one.
func followUnexported(old, current, home, destination *types.Package) {
	for _, name := range old.Scope().Names() {
		moved, ok := old.Scope().Lookup(name).(*types.TypeName)
		if !ok || token.IsExported(name) || moved.Pkg() != old {
			continue
		}
		if current.Scope().Lookup(name) == nil && definition(destination.Scope().Lookup(name)) != nil {
			*moved = *types.NewTypeName(moved.Pos(), home, name, moved.Type())
		}
	}
}

// resolveGenericAlias lets "type A[T any] = p.B[T]" name p.B itself, because the library does not look through generic aliases.
// It leaves an alias that reorders, fixes or constrains the type parameters, which the library then reports.
func resolveGenericAlias(object types.Object, target *types.TypeName) {
	name, isName := object.(*types.TypeName)
	alias, isAlias := object.Type().(*types.Alias)
	named, isNamed := types.Unalias(object.Type()).(*types.Named)
	if !isName || !isAlias || !isNamed || alias.TypeParams().Len() == 0 || alias.TypeParams().Len() != named.TypeArgs().Len() {
		return
	}
	for i := range alias.TypeParams().Len() {
		param := alias.TypeParams().At(i)
		if named.TypeArgs().At(i) != param || !types.Identical(param.Constraint(), named.TypeParams().At(i).Constraint()) {
			return
		}
	}
	*name = *types.NewTypeName(name.Pos(), name.Pkg(), name.Name(), target.Type())
}

// definition returns the defined type that an object names, or nil if it names none.
func definition(object types.Object) *types.TypeName {
	if name, ok := object.(*types.TypeName); ok {
		if named, ok := types.Unalias(name.Type()).(*types.Named); ok {
			return named.Obj()
		}
	}
	return nil
}
