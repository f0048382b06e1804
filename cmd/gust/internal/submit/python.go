// SPDX-License-Identifier: Apache-2.0

// This file reads the Python dependencies of a topology and packs them.

package submit

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/runtimes/pyenv"
	"github.com/gust-stream/gust/thrift/storm"
)

// pythonDir is the directory below resources/ that the dependencies are packed into.
const pythonDir = ".gust-python"

// readPython reads the file that gust.python.dependencies names, relative to the topology's file, and points the key at the packed copy.
// Without the key nothing is installed, because a topology that has always had such a file may run on machines that reach no index.
func (s *Source) readPython(d *Topology) error {
	dir := filepath.Dir(s.File)
	value, set := d.Conf[config.GustPythonDependencies]
	file, isText := value.(string)
	switch {
	case !set && IsYAML(s.File):
		d.hintAtPython(dir)
		return nil
	case value != nil && !isText:
		return fmt.Errorf("%s is %v, but it must be the name of a file", config.GustPythonDependencies, value)
	case file == "":
		return nil
	case !filepath.IsAbs(file):
		file = filepath.Join(dir, file)
	}
	bundle, err := readDependencies(file)
	if err != nil {
		return fmt.Errorf("%s: %w", config.GustPythonDependencies, err)
	}
	if isLock(file) {
		d.Warnings = append(d.Warnings, fmt.Sprintf("the versions in %s are installed, but its hashes are not checked; "+
			"to have them checked, export it to a requirements file and name that", filepath.Base(file)))
	}
	delete(d.Conf, config.GustPythonDependencies)
	if !bundle.Empty() {
		d.Python, d.Conf[config.GustPythonDependencies] = bundle, path.Join(pythonDir, pyenv.Main)
	}
	return nil
}

// ReadPython reads a program that runs itself, for its Python dependencies. If it does not describe itself, it has none.
func (s *Source) ReadPython(ctx context.Context) (*Topology, error) {
	d, err := Describe(ctx, s.File)
	if err != nil {
		return &Topology{}, nil //nolint:nilerr // the program reports its fault when it runs
	}
	return d, s.readPython(d)
}

// hintAtPython warns of dependencies beside the topology's file that its conf does not name.
func (d *Topology) hintAtPython(dir string) {
	for _, name := range []string{"requirements.txt", "pylock.toml", "pyproject.toml"} {
		if _, err := os.Stat(filepath.Join(dir, name)); err != nil {
			continue
		}
		if bundle, err := readDependencies(filepath.Join(dir, name)); err != nil || !bundle.Empty() {
			d.Warnings = append(d.Warnings, fmt.Sprintf(`the packages in %s are not installed; to install them, add "%s: %[1]s" to the topology's config, `+
				`or set that key to "" to turn this warning off`, name, config.GustPythonDependencies))
			return
		}
	}
}

func isLock(file string) bool {
	return slices.Contains([]string{"uv.lock", "poetry.lock", "pdm.lock"}, filepath.Base(file))
}

func readDependencies(file string) (*pyenv.Bundle, error) {
	if isPylock(file) {
		requirements, err := readPylock(file)
		if err != nil {
			return nil, err
		}
		return pyenv.Parse(file, strings.Join(requirements, "\n"))
	}
	if !isLock(file) && !pyenv.IsTOML(file) {
		return pyenv.Read(file)
	}
	project := file
	if isLock(file) {
		project = filepath.Join(filepath.Dir(file), "pyproject.toml")
	}
	requirements, err := readProject(project)
	if err != nil {
		return nil, err
	}
	bundle, err := pyenv.Parse(project, strings.Join(requirements, "\n"))
	if err != nil || !isLock(file) {
		return bundle, err
	}
	pins, err := readLock(file)
	bundle.Constrain(pins)
	return bundle, err
}

func readTOML(file string, into any) error {
	text, err := pyenv.ReadText(file)
	if err != nil {
		return err
	}
	err = toml.Unmarshal([]byte(text), into)
	if fault, ok := errors.AsType[*toml.DecodeError](err); ok {
		line, _ := fault.Position()
		return fmt.Errorf("%s, line %d: %w", file, line, err)
	} else if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	return nil
}

// readProject returns the requirements of a pyproject.toml.
func readProject(file string) ([]string, error) {
	var parsed struct {
		Project *struct{ Dependencies, Dynamic []string }
		Tool    pythonTools
	}
	if err := readTOML(file, &parsed); err != nil {
		return nil, err
	}
	switch project := parsed.Project; {
	case parsed.Tool.nameSources(): // pip does not read these tables, and would install a private package's namesake from the public index.
		return nil, fmt.Errorf("%s names sources of packages under [tool], which pip does not read; export them to a requirements file and name that", file)
	case parsed.Tool.Poetry.Dependencies != nil && (project == nil || project.Dependencies == nil):
		requirements, err := poetryRequirements(parsed.Tool.Poetry.Dependencies)
		if err != nil {
			return nil, fmt.Errorf("%s: %w; export the dependencies to a requirements file and name that", file, err)
		}
		return requirements, nil
	case project == nil || slices.Contains(project.Dynamic, "dependencies"):
		return nil, fmt.Errorf("%s does not list its dependencies under [project]; export them to a requirements file and name that", file)
	default:
		return project.Dependencies, nil
	}
}

// pythonTools has the tables of a pyproject.toml in which other installers are told where packages come from.
type pythonTools struct {
	Poetry struct {
		Dependencies map[string]any
		Source       any
	}
	PDM struct{ Source any }
	UV  map[string]any
}

func (t pythonTools) nameSources() bool {
	for _, dependency := range t.Poetry.Dependencies {
		if hasKey(dependency, "git", "path", "url", "source") {
			return true
		}
	}
	uv := []string{"sources", "index", "index-url", "extra-index-url", "find-links"}
	return t.Poetry.Source != nil || t.PDM.Source != nil || hasKey(t.UV, uv...) || hasKey(t.UV["pip"], uv...)
}

// hasKey reports whether a TOML table, or any table of an array, has one of the keys.
func hasKey(value any, keys ...string) bool {
	if list, ok := value.([]any); ok {
		return slices.ContainsFunc(list, func(item any) bool { return hasKey(item, keys...) })
	}
	table, _ := value.(map[string]any)
	return slices.ContainsFunc(keys, func(key string) bool { return table[key] != nil })
}

func (d *Topology) packPython(p *packer) error {
	if d.Python == nil {
		return nil
	}
	for _, name := range d.Python.Names() {
		if err := p.file(path.Join(pythonDir, name), 0o644, func() (io.ReadCloser, error) { return d.Python.Open(name) }); err != nil {
			return err
		}
	}
	return nil
}

// checkPython refuses dependencies that the cluster would ignore.
func checkPython(ctx context.Context, nimbus storm.Nimbus, d *Topology) error {
	if d.Python == nil {
		return nil
	}
	conf, err := nimbusConf(ctx, nimbus)
	if err != nil {
		return err
	}
	if !conf.Has(config.GustPythonInterpreter) { // it has a default wherever dependencies are installed
		return fmt.Errorf("this cluster runs Apache Storm or an older gust, and cannot install Python dependencies; "+
			`install them with "pip install --target resources" and remove %s`, config.GustPythonDependencies)
	}
	return nil
}
