// SPDX-License-Identifier: Apache-2.0

// This file parses the syntax of krb5.conf.

package kerberos

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/gust-stream/gust/internal/disk/regularfile"
)

const (
	maxFileBytes    = 16 << 20
	maxIncludeDepth = 8
)

// profile holds all values of each relation, in the order of the files. A key is the section, any subsections and the relation's name,
// joined with spaces.
type profile map[string][]string

// first returns the value that counts for a relation with a single value, or "".
func (p profile) first(key string) string {
	if values := p[key]; len(values) > 0 {
		return values[0]
	}
	return ""
}

func (p profile) readFile(path string, depth int) error {
	if depth > maxIncludeDepth {
		return fmt.Errorf("%s includes itself", path)
	}
	data, err := regularfile.ReadAtMost(path, maxFileBytes)
	if err != nil {
		return err
	}
	return p.parse(string(data), path, func(directive, target string) error {
		if !filepath.IsAbs(target) {
			target = filepath.Join(filepath.Dir(path), target)
		}
		if directive == "include" {
			return p.readFile(target, depth+1)
		}
		return p.readDir(target, depth+1)
	})
}

// readDir reads the files that MIT Kerberos reads, which leaves out the backups of editors and package managers. Red Hat's krb5.conf is
// often copied to machines without its includedir, so a missing directory counts as an empty one.
func (p profile) readDir(dir string, depth int) error {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, entry := range entries {
		name, path := entry.Name(), filepath.Join(dir, entry.Name())
		plain := strings.Trim(strings.ToLower(name), "abcdefghijklmnopqrstuvwxyz0123456789-_") == ""
		if !plain && (name[0] == '.' || !strings.HasSuffix(name, ".conf")) {
			continue
		}
		if info, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) || err == nil && info.IsDir() {
			continue
		}
		if err := p.readFile(path, depth); err != nil {
			return err
		}
	}
	return nil
}

// parse adds the relations of one file. Like MIT Kerberos, it ignores the text before the first section.
func (p profile) parse(text, path string, include func(directive, target string) error) error {
	var scope []string // the section and the open subsections
	text = strings.NewReplacer("\r\n", "\n", "\r", "\n", "\ufeff", "").Replace(text)
	if strings.Contains(text, "\x00") {
		return fmt.Errorf("%s is not a text file in UTF-8", path)
	}
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		name, value, isRelation := strings.Cut(line, "=")
		name, value = strings.TrimRight(strings.TrimSpace(name), "*"), withoutComment(value)
		switch words := strings.Fields(line); {
		case line == "" || line[0] == '#' || line[0] == ';':
		case !isRelation && len(words) > 1 && (words[0] == "include" || words[0] == "includedir"):
			if err := include(words[0], strings.TrimSpace(line[len(words[0]):])); err != nil {
				return fmt.Errorf("%s, line %d: %w", path, i+1, err)
			}
		case line[0] == '[' && strings.Contains(line, "]"):
			scope = []string{strings.ToLower(strings.TrimSpace(line[1:strings.Index(line, "]")]))}
		case scope == nil, line[0] == '{':
		case line[0] == '}':
			scope = scope[:max(1, len(scope)-1)]
		case !isRelation || len(scope) > maxIncludeDepth:
			return fmt.Errorf("%s, line %d: expected [section], name = value, or }", path, i+1)
		case value == "{" || value == "" && scope[0] == "realms" && len(scope) == 1: // the brace may be on the next line
			scope = append(scope, name)
		default:
			if scope[0] == "domain_realm" {
				name = strings.ToLower(name)
			}
			key := strings.Join(scope, " ") + " " + name
			p[key] = append(p[key], strings.Trim(value, `"`))
		}
	}
	return nil
}

// withoutComment trims a value, and removes a comment that follows it after white space.
func withoutComment(value string) string {
	for i := 1; i < len(value); i++ {
		if (value[i] == '#' || value[i] == ';') && (value[i-1] == ' ' || value[i-1] == '\t') {
			return strings.TrimSpace(value[:i])
		}
	}
	return strings.TrimSpace(value)
}
