// SPDX-License-Identifier: Apache-2.0

// This file reads pip's requirements files. It only finds the references to local files, and leaves the meaning of the rest to pip.

package pyenv

import (
	"cmp"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

const (
	// maxParts limits the included files and the local paths of one bundle.
	maxParts = 10_000
	// maxDepth limits how deeply files include each other.
	maxDepth = 50
)

// IsTOML reports whether a file is taken for a pyproject.toml or a pylock.toml, by its name.
func IsTOML(file string) bool { return strings.EqualFold(filepath.Ext(file), ".toml") }

// Read collects a requirements file and the local files that it names.
func Read(file string) (*Bundle, error) {
	text, err := ReadText(file)
	if err != nil {
		return nil, err
	}
	return Parse(file, text)
}

// Parse is Read for requirements that were extracted from a file of another format.
func Parse(file, text string) (*Bundle, error) {
	r := reader{
		Bundle:  &Bundle{texts: map[string]string{}, archives: map[string]string{}},
		project: filepath.Dir(file),
		comment: regexp.MustCompile(`(^|\s)#.*`),
		option:  regexp.MustCompile(`(?:^|\s)(--(?:requirement|constraint|find-links|editable)[=\s]|-[rcfe])\s*("[^"]*"|'[^']*'|\S+)`),
		located: regexp.MustCompile(`^([\w.-]+)\s*(\[[^\]]*\])?\s*@\s*(.*)$`),
		target:  regexp.MustCompile(`^(.*?)(\[[^\]]*\])?(\s*;.*|\s+--.*)?$`),
	}
	return r.Bundle, r.add(Main, text, []string{filepath.Clean(file)})
}

type reader struct {
	*Bundle

	project                          string
	comment, option, located, target *regexp.Regexp
}

// add adds a requirements file under a name. chain lists the files that led to it, and ends with the file itself. Comments are dropped
// and the requirements sorted, so that neither affects which environment is used.
func (r reader) add(name, text string, chain []string) error {
	var options, packages []string
	file, pending := chain[len(chain)-1], []string{}
	if r.read += len(text); r.read > maxText {
		return fmt.Errorf("with %s, the requirements are larger than %d MiB", file, maxText>>20)
	}
	for i, line := range strings.Split(text+"\n", "\n") {
		if strings.HasPrefix(strings.TrimSpace(line), "#") {
			line = ""
		}
		if start, continued := strings.CutSuffix(line, `\`); continued {
			pending = append(pending, start)
			continue
		}
		line, pending = strings.TrimSpace(r.comment.ReplaceAllString(strings.Join(pending, "")+line, "")), pending[:0]
		var err error
		switch {
		case line == "":
		case r.parts > maxParts:
			err = tooManyPaths()
		case line[0] == '-':
			line, err = r.options(line, chain)
			options = append(options, line)
		default:
			r.packages++
			line, err = r.requirement(line, file)
			packages = append(packages, line)
		}
		if err != nil && IsTOML(file) {
			return fmt.Errorf("%s: %w", file, err)
		} else if err != nil {
			return fmt.Errorf("%s, line %d: %w", file, i+1, err)
		}
	}
	slices.Sort(packages)
	r.texts[name] = strings.Join(append(options, packages...), "\n") + "\n"
	return nil
}

// options rewrites the local paths in a line of options.
func (r reader) options(line string, chain []string) (string, error) {
	var fault error
	line = r.option.ReplaceAllStringFunc(line, func(whole string) string {
		match := r.option.FindStringSubmatch(whole)
		kind, value := strings.TrimLeft(match[1], "-")[:1], strings.Trim(match[2], `"'`)
		path, local := r.locate(value, chain[len(chain)-1])
		var err error
		switch {
		case fault != nil:
			return whole
		case r.parts > maxParts:
			err = tooManyPaths()
		case kind == "f" && (!local || filepath.IsAbs(value) || strings.HasPrefix(value, "file:/")): // it is the supervisor's to find
			return whole
		case !local:
			r.packages++
			return whole
		case kind == "e":
			err = notAnArchive(value)
		case kind == "f":
			value, err = r.links(path)
		default:
			value, err = r.include(path, chain)
		}
		fault = err
		return " -" + kind + " " + value
	})
	return strings.TrimSpace(line), fault
}

// locate returns the path that a reference in a file stands for, or false if it is not local. Like pip, it tries the directory of that
// file and the project's directory. A variable is left for pip to expand.
func (r reader) locate(reference, file string) (string, bool) {
	if u, err := url.Parse(reference); err == nil && u.Scheme == "file" {
		reference = cmp.Or(u.Path, u.Opaque)
	}
	if strings.Contains(reference, "://") || strings.Contains(reference, "${") {
		return "", false
	}
	reference = strings.ReplaceAll(reference, `\`, "/")
	if filepath.IsAbs(reference) {
		return reference, true
	}
	beside := filepath.Join(filepath.Dir(file), reference)
	if _, err := os.Stat(beside); err == nil {
		return beside, true
	}
	return filepath.Join(r.project, reference), true
}

func (r reader) include(file string, chain []string) (string, error) {
	if slices.Contains(chain, file) {
		return "", fmt.Errorf("%s includes itself", file)
	}
	if IsTOML(file) {
		return "", fmt.Errorf("%s cannot be included in a requirements file; name it in gust.python.dependencies instead", file)
	}
	if len(chain) > maxDepth {
		return "", fmt.Errorf("files are included more than %d levels deep", maxDepth)
	}
	text, err := ReadText(file)
	if err != nil {
		return "", err
	}
	r.parts++
	name := fmt.Sprintf("included-%d.txt", r.parts)
	return name, r.add(name, text, append(slices.Clone(chain), file))
}

// links adds the archives in a directory that --find-links names.
func (r reader) links(dir string) (string, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return "", err
	}
	r.parts++
	name := fmt.Sprintf("local-%d", r.parts)
	r.texts[name+"/.keep"] = "" // the directory must exist even without archives
	for _, entry := range entries {
		if isArchive(entry.Name()) {
			r.archives[name+"/"+entry.Name()] = filepath.Join(dir, entry.Name())
		}
	}
	if len(r.archives) > maxParts {
		return "", tooManyPaths()
	}
	return name, nil
}

// requirement rewrites a requirement that names a local archive, and returns any other unchanged.
func (r reader) requirement(line, file string) (string, error) {
	rest, extras := line, ""
	located := r.located.FindStringSubmatch(line)
	if located != nil {
		rest, extras = located[3], located[2]
	}
	match := r.target.FindStringSubmatch(rest)
	reference := strings.TrimSpace(match[1])
	path, local := r.locate(reference, file)
	if !local || located == nil && !isArchive(reference) && !strings.ContainsAny(reference, `/\`) && !strings.HasPrefix(reference, ".") {
		return line, nil
	}
	if info, err := os.Stat(path); err != nil {
		return "", err
	} else if !info.Mode().IsRegular() || !isArchive(path) {
		return "", notAnArchive(reference)
	}
	r.parts++
	name := fmt.Sprintf("local-%d/%s", r.parts, filepath.Base(path))
	r.archives[name] = path
	return "./" + name + cmp.Or(extras, match[2]) + match[3], nil
}

func isArchive(name string) bool {
	return slices.ContainsFunc([]string{".whl", ".tar.gz", ".tgz", ".tar.bz2", ".tar.xz", ".zip"}, func(ext string) bool { return strings.HasSuffix(name, ext) })
}

func tooManyPaths() error { return fmt.Errorf("more than %d local paths are named", maxParts) }

func notAnArchive(reference string) error {
	return fmt.Errorf(`%s is not a wheel or a source archive; build one with "pip wheel", or put the code into the resources`, reference)
}

// Constrain makes pip choose certain versions of the packages that it installs. Each pin is a line of a constraints file.
func (b *Bundle) Constrain(pins []string) {
	const name = "locked.txt"
	b.texts[name] = strings.Join(slices.Compact(slices.Sorted(slices.Values(pins))), "\n") + "\n"
	b.texts[Main] = "-c " + name + "\n" + b.texts[Main]
}
