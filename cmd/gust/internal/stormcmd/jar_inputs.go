// SPDX-License-Identifier: Apache-2.0

// This file finds the files and environment variables that a main class can read, for the digest of jar_build.go.

package stormcmd

import (
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/gust-stream/gust/topology/flux"
)

// maxSettingsBytes is the size up to which a file is searched for further names.
const maxSettingsBytes = 1 << 20

var (
	// nameInText matches what may be a path or a variable. Flux writes a variable as ${ENV-NAME}.
	nameInText = regexp.MustCompile(`[^\s\x00-\x1f"'=:,;@$\[\]{}()<>]+`)
	// settingsFile matches the files of a directory that count as settings. Others may be a topology's output.
	settingsFile = regexp.MustCompile(`\.(properties|ya?ml|json|conf|xml|toml|ini|cfg)$`)
	// volatileVariable matches the variables that differ between two runs of one deployment job.
	volatileVariable = regexp.MustCompile(`^(HOSTNAME|PWD|OLDPWD|SHLVL|TERM|_)$`)
	// placeholder matches ${name} and ${ENV-name}, which Flux replaces before it reads a file's includes.
	placeholder = regexp.MustCompile(`\$\{([^}\n]+)\}`)
	// inputDescriptor matches the paths of the standard input and of a shell's process substitution.
	inputDescriptor = regexp.MustCompile(`^/dev/stdin$|^/(dev|proc/self)/fd/(0|[3-9]|\d\d+)$`)
)

// inputs adds files and variables to a digest, each once. What cannot be read is left out, because the main class cannot read it either.
type inputs struct {
	sum  hash.Hash
	seen map[string]bool
	// templates are the texts with placeholders that addSubstitutedNames has yet to search.
	templates []template
	// definitions has, for each name, the properties of all texts that define it.
	definitions map[string][]map[string]string
	// pipe is the path of an input that only the main class may read, or "".
	pipe string
}

// template is a text with placeholders. Its relative paths may start in dir.
type template struct{ text, dir string }

func (in *inputs) addContent(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	in.seen[filepath.Clean(path)] = true
	_, err = io.Copy(in.sum, file)
	return errors.Join(err, file.Close())
}

// addWord adds what a word of the command line names, as a whole or as the value of an option.
func (in *inputs) addWord(word string) {
	_, value, _ := strings.Cut(word, "=")
	paths := []string{word, value}
	if option, isOption := strings.CutPrefix(word, "-"); isOption && option != "" {
		paths = append(paths, option[1:]) // as in -fprod.properties
	}
	for _, path := range paths {
		if isPipe(path) {
			in.pipe = path
		}
		in.addFile(path)
		in.addDirectory(path)
	}
	in.addNamesIn(word, ".")
}

// isPipe reports whether a path names an input that reading would use up. A descriptor counts even if it is redirected from a file.
func isPipe(path string) bool {
	if inputDescriptor.MatchString(path) {
		return true
	}
	info, err := os.Stat(path)
	isNamedPipe := err == nil && info.Mode()&fs.ModeNamedPipe != 0
	return isNamedPipe && !isKernelPath(path)
}

func isKernelPath(path string) bool {
	return strings.HasPrefix(path, "/proc/") || strings.HasPrefix(path, "/sys/") || strings.HasPrefix(path, "/dev/")
}

// addText adds what a text names, and notes its placeholders and properties for addSubstitutedNames.
func (in *inputs) addText(text, dir string) {
	if placeholder.MatchString(text) {
		in.templates = append(in.templates, template{text, dir})
	}
	properties, _ := flux.ParseProperties([]byte(text)) // A text that is not in this format defines nothing.
	properties = withElements(properties)
	for name := range properties {
		in.definitions[name] = append(in.definitions[name], properties)
	}
	in.addNamesIn(text, dir)
}

// withElements adds the properties name[0], name[1] and so on for each list that is written ["a", "b"], as Flux offers them.
func withElements(properties map[string]string) map[string]string {
	all := maps.Clone(properties)
	for name, value := range properties {
		if !strings.HasPrefix(value, "[") {
			continue
		}
		for i, element := range strings.Split(value, ",") {
			all[fmt.Sprintf("%s[%d]", name, i)] = strings.Trim(element, `[]"' `)
		}
	}
	return all
}

// addSubstitutedNames adds what the templates name once their placeholders are replaced. Any text may be the file of properties, so each
// is tried. The files that are found may be further templates.
func (in *inputs) addSubstitutedNames() {
	for len(in.templates) > 0 {
		next := in.templates[0]
		in.templates = in.templates[1:]
		candidates := []map[string]string{nil}
		for _, match := range placeholder.FindAllStringSubmatch(next.text, -1) {
			candidates = append(candidates, in.definitions[match[1]]...)
		}
		tried := map[string]bool{next.text: true}
		for _, properties := range candidates {
			if text := substituted(next.text, properties); !tried[text] {
				tried[text] = true
				in.addNamesIn(text, next.dir)
			}
		}
	}
}

// substituted replaces the placeholders that have a value in the properties or in the environment.
func substituted(text string, properties map[string]string) string {
	return placeholder.ReplaceAllStringFunc(text, func(written string) string {
		name := placeholder.FindStringSubmatch(written)[1]
		if value, isSet := properties[name]; isSet {
			return value
		}
		if value, isSet := os.LookupEnv(strings.TrimPrefix(name, "ENV-")); isSet {
			return value
		}
		return written
	})
}

// addNamesIn adds the variables and files that a text names. A relative path may start in the working directory or in dir.
func (in *inputs) addNamesIn(text, dir string) {
	in.addFile(text)
	for _, name := range nameInText.FindAllString(text, -1) {
		in.addVariable(strings.TrimPrefix(name, "ENV-"))
		in.addFile(name)
		in.addFile(filepath.Join(dir, name))
	}
}

func (in *inputs) addVariable(name string) {
	value, isSet := os.LookupEnv(name)
	if isSet && !volatileVariable.MatchString(name) && !in.seen["$"+name] {
		in.seen["$"+name] = true
		fmt.Fprintf(in.sum, "variable %q %q", name, value)
	}
}

func (in *inputs) addDirectory(dir string) {
	entries, _ := os.ReadDir(dir) // Most words name no directory.
	for _, entry := range entries {
		if settingsFile.MatchString(entry.Name()) {
			in.addFile(filepath.Join(dir, entry.Name()))
		}
	}
}

func (in *inputs) addFile(path string) {
	path = filepath.Clean(path)
	if isKernelPath(path) || in.seen[path] {
		return
	}
	in.seen[path] = true
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return
	}
	fmt.Fprintf(in.sum, "file %q %d", path, info.Size())
	if in.addContent(path) != nil || info.Size() > maxSettingsBytes {
		return
	}
	if text, err := os.ReadFile(path); err == nil {
		in.addText(string(text), filepath.Dir(path))
	}
}
