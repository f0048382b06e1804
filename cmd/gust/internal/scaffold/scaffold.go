// SPDX-License-Identifier: Apache-2.0

// This file assembles a project and writes it.

package scaffold

import (
	"bytes"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/gust-stream/gust"
)

//go:embed all:templates
var templates embed.FS

// sdkDir is where a Go project has its copy of the SDK.
const sdkDir = "third_party/gust"

// Project is a project that has not been written yet.
type Project struct {
	name  string
	files map[string][]byte
	// Steps are the commands that test and run the project, from within its directory.
	Steps []string
}

// New assembles a project. The template is "python", "go" or "dataflow".
func New(template, name string) (*Project, error) {
	if !regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_-]{0,63}$`).MatchString(name) {
		return nil, fmt.Errorf("%q cannot name a project: a name begins with a letter, and has at most 64 letters, digits, - and _", name)
	}
	p := &Project{name: name, files: map[string][]byte{}}
	var err error
	switch template {
	case "python":
		p.Steps = []string{"python3 -m unittest discover -s resources", "gust run topology.yaml --for 10s --state-dir state"}
		err = errors.Join(p.copy("python/gust", "resources/gust"), p.copy("stateapi/python/gust_state", "resources/gust_state"))
	case "go":
		p.Steps = []string{"go test", "go build -o bin/" + name, "gust run bin/" + name + " --for 10s --state-dir state"}
		err = p.addGoModule()
	case "dataflow":
		if name == "counts" || name == "third_party" {
			return nil, fmt.Errorf("%q cannot name a dataflow project, because its program and one of its directories would have the same name", name)
		}
		p.Steps = []string{"go test", "go build", "./" + name + " --run", "cat counts/*.jsonl"}
		err = p.addGoModule()
	default:
		return nil, fmt.Errorf("there is no template for %q; choose python, go or dataflow", template)
	}
	if err != nil {
		return nil, err
	}
	return p, p.fill("templates/" + template)
}

// addGoModule adds a go.mod, and the copy of the SDK that it refers to.
func (p *Project) addGoModule() error {
	err := p.copy(".", sdkDir)
	p.files["go.sum"] = p.files[sdkDir+"/go.sum"]
	return errors.Join(err, p.fill("templates/module"))
}

// copy adds a directory of the library, without Python packages further down.
func (p *Project) copy(from, to string) error {
	return each(gust.Source(), from, func(name string, data []byte) {
		if !strings.Contains(name, "python/") {
			p.files[path.Join(to, name)] = data
		}
	})
}

// fill adds the templates of a directory.
func (p *Project) fill(dir string) error {
	values := strings.NewReplacer("{{name}}", p.name, "{{requirements}}", indirectRequirements(p.files[sdkDir+"/go.mod"]))
	return each(templates, dir, func(name string, data []byte) {
		p.files[strings.TrimSuffix(name, ".tmpl")] = []byte(values.Replace(string(data)))
	})
}

// indirectRequirements returns the lines of a go.mod that name modules. With them, a project builds without "go mod tidy".
func indirectRequirements(goMod []byte) string {
	var lines []string
	for line := range bytes.Lines(goMod) {
		if words := strings.Fields(string(line)); line[0] == '\t' && len(words) >= 2 && strings.HasPrefix(words[1], "v") {
			lines = append(lines, fmt.Sprintf("\t%s %s // indirect", words[0], words[1]))
		}
	}
	return strings.Join(lines, "\n")
}

// each calls do for every file below dir, with its name relative to dir.
func each(source fs.FS, dir string, do func(name string, data []byte)) error {
	return fs.WalkDir(source, dir, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := fs.ReadFile(source, name)
		if err == nil {
			do(strings.TrimPrefix(name, dir+"/"), data)
		}
		return err
	})
}

// Write creates the project's directory in parent. It refuses a name that is taken, and leaves nothing behind if it fails.
func (p *Project) Write(parent string) error {
	dir := filepath.Join(parent, p.name)
	if err := os.Mkdir(dir, 0o755); errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%s already exists; choose another name", dir)
	} else if err != nil {
		return err
	}
	for name, data := range p.files {
		file := filepath.Join(dir, name)
		err := os.MkdirAll(filepath.Dir(file), 0o755)
		if err == nil {
			err = os.WriteFile(file, data, 0o644)
		}
		if err != nil {
			return errors.Join(err, os.RemoveAll(dir))
		}
	}
	return nil
}
