// SPDX-License-Identifier: Apache-2.0

// This file turns a pylock.toml (PEP 751) into requirements with hashes. Only recent releases of pip read that format, and a supervisor
// may have any release.

package submit

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// isPylock reports whether a file is named pylock.toml or pylock.NAME.toml.
func isPylock(file string) bool {
	return regexp.MustCompile(`^pylock\.([^.]+\.)?toml$`).MatchString(filepath.Base(file))
}

type lockedPackage struct {
	Name, Version, Marker string
	VCS                   map[string]any
	Directory             *lockedFile
	Archive, Sdist        *lockedFile
	Wheels                []lockedFile
}

type lockedFile struct {
	URL, Path, Subdirectory string
	Hashes                  map[string]string
}

// readPylock returns the lines of a requirements file that installs the lock's default groups, without extras.
func readPylock(file string) (lines []string, _ error) {
	var lock struct {
		Version       string   `toml:"lock-version"`
		DefaultGroups []string `toml:"default-groups"`
		Packages      []lockedPackage
	}
	if err := readTOML(file, &lock); err != nil {
		return nil, err
	}
	if major, _, _ := strings.Cut(lock.Version, "."); major != "1" {
		return nil, fmt.Errorf("%s has the lock-version %q, and gust reads only version 1", file, lock.Version)
	}
	for _, p := range lock.Packages {
		if p.Directory != nil && path.Clean(p.Directory.Path) == "." { // This is the project, whose code is in its resources.
			continue
		}
		requirement, err := p.requirement(lock.DefaultGroups)
		if err != nil {
			return nil, fmt.Errorf("%s: the package %.100q %w", file, p.Name, err)
		}
		lines = append(lines, requirement)
		for _, f := range p.indexFiles() {
			if f.Path != "" {
				lines = append(lines, fmt.Sprintf("--find-links %q", path.Dir(f.Path)))
			}
		}
	}
	slices.Sort(lines)
	return slices.Compact(lines), nil
}

// indexFiles returns the files among which pip chooses the one for its machine.
func (p lockedPackage) indexFiles() []lockedFile {
	if p.Sdist == nil {
		return p.Wheels
	}
	return append(slices.Clone(p.Wheels), *p.Sdist)
}

// requirement returns the package's line. Its hashes keep pip from installing a namesake from another index.
func (p lockedPackage) requirement(groups []string) (string, error) {
	line := p.Name + "==" + p.Version
	files := p.indexFiles()
	switch {
	case p.VCS != nil || p.Directory != nil:
		return "", errors.New("comes from a repository or a directory; lock a wheel of it instead")
	case p.Archive != nil:
		line = p.Name + " @ " + cmp.Or(p.Archive.Path, p.Archive.URL)
		files = []lockedFile{*p.Archive}
		if p.Archive.Subdirectory != "" {
			return "", errors.New("is a part of an archive; lock a wheel of it instead")
		}
	case p.Version == "":
		return "", errors.New("has no version")
	}
	if p.Marker != "" {
		line += " ; " + withoutGroups(p.Marker, groups)
	}
	var hashes []string
	for _, f := range files {
		for _, algorithm := range []string{"sha256", "sha384", "sha512"} {
			if f.Hashes[algorithm] != "" {
				hashes = append(hashes, "--hash="+algorithm+":"+f.Hashes[algorithm])
			}
		}
	}
	if len(hashes) == 0 {
		return "", errors.New("has no file with a SHA-256, SHA-384 or SHA-512 hash")
	}
	line += " " + strings.Join(hashes, " ")
	if !regexp.MustCompile(`^\w[^\r\n]*$`).MatchString(line) {
		return "", errors.New("is invalid")
	}
	return line, nil
}

// withoutGroups replaces the tests for extras and dependency groups, which only a lock file may have, with ones that are always or never true.
func withoutGroups(marker string, groups []string) string {
	test := regexp.MustCompile(`['"]([^'"]*)['"]\s*(not\s+)?in\s+(extras|dependency_groups)\b`)
	return test.ReplaceAllStringFunc(marker, func(text string) string {
		match := test.FindStringSubmatch(text)
		isChosen := match[3] == "dependency_groups" && slices.Contains(groups, match[1])
		isNegated := match[2] != ""
		if isChosen != isNegated {
			return `python_version >= "0"`
		}
		return `python_version < "0"`
	})
}
