// SPDX-License-Identifier: Apache-2.0

package flux

// This file takes text as it is written, and warns where YAML gives it another meaning.

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"

	"github.com/gust-stream/gust/config"
)

// entry is one of a map with free keys.
type entry struct {
	key   string
	value at
}

// entries returns those of a map with their keys as written, and follows merge keys. A later entry of a key replaces an earlier one.
func (a at) entries() ([]entry, error) {
	a, err := a.resolved()
	if err != nil {
		return nil, err
	}
	if a.node.Kind != yaml.MappingNode {
		return nil, a.errorf("want a map, have %s", a.kind())
	}
	var merged, own []entry
	for i := 0; i+1 < len(a.node.Content); i += 2 {
		key := at{a.file, a.loader, a.node.Content[i]}
		value := at{a.file, a.loader, a.node.Content[i+1]}
		if key.node.Tag != "!!merge" {
			name, err := key.string()
			if err != nil {
				return nil, err
			}
			own = append(own, entry{name, value})
			continue
		}
		more, err := value.mergedEntries()
		if err != nil {
			return nil, err
		}
		merged = append(more, merged...)
	}
	return append(merged, own...), nil
}

// mergedEntries reads the map or the maps that a merge key names. The first to have a key wins.
func (a at) mergedEntries() (all []entry, err error) {
	sources := []at{a}
	if a.isList() {
		if sources, err = a.list(); err != nil {
			return nil, err
		}
	}
	for _, source := range sources {
		entries, err := source.entries()
		if err != nil {
			return nil, err
		}
		all = append(entries, all...)
	}
	return all, nil
}

// stringMap is a map of environment variables, taken as they are written.
func (a at) stringMap() (map[string]string, error) {
	out := map[string]string{}
	if a.empty() {
		return out, nil
	}
	entries, err := a.entries()
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if e.key == "" || strings.ContainsAny(e.key, "=\x00") {
			return nil, e.value.errorf("%q cannot be the name of an environment variable", e.key)
		}
		if out[e.key], err = e.value.string(); err != nil {
			return nil, fmt.Errorf("%w; put the value of %s in quotes", err, e.key)
		}
	}
	return out, nil
}

// shellSyntax matches the words of a command that only a shell would understand.
var shellSyntax = regexp.MustCompile(`^(\|\|?|&&?|;|<|[12]?>>?.*)$|\$[{(A-Za-z_]`)

// escapes matches a backslash with which a shell would keep a space or a quote in its word.
var escapes = regexp.MustCompile(`\\[ "']`)

// words is a command as a list, or as a string that is cut at the spaces outside quotes.
func (l *loader) words(a at) ([]string, error) {
	if list, err := a.strings(); a.isList() && err != nil {
		return nil, err
	} else if len(list) > 0 {
		return list, nil
	}
	line, err := a.string()
	if err != nil {
		return nil, a.errorf("want a command as string or list, have %s", a.kind())
	}
	list, closed := splitCommand(line)
	if !closed {
		return nil, a.errorf("the command has a quote that is not closed; write it as a list")
	}
	if len(list) == 0 {
		return nil, a.errorf("the command is empty")
	}
	if escapes.MatchString(line) {
		l.warn(a, "a backslash in the command escapes nothing, and stays in its argument; write the command as a list")
	}
	if i := slices.IndexFunc(list, shellSyntax.MatchString); i >= 0 && !slices.Contains(list, "-c") {
		l.warn(a, "no shell runs the command, so it gets %q as an argument; if that is meant, write the command as a list", list[i])
	}
	return list, nil
}

// splitCommand takes a quote for one only at the start of a word or after "=", so that an apostrophe stays.
func splitCommand(line string) (words []string, closed bool) {
	for line = strings.TrimSpace(line); line != ""; line = strings.TrimSpace(line) {
		var word strings.Builder
		for mayQuote := true; line != "" && !isSpace(line[0]); {
			c := line[:1]
			line = line[1:]
			if mayQuote && strings.ContainsAny(c, `"'`) {
				c, line, closed = strings.Cut(line, c)
				if !closed {
					return nil, false
				}
			}
			word.WriteString(c)
			mayQuote = c == "="
		}
		words = append(words, word.String())
	}
	return words, true
}

func isSpace(c byte) bool { return c < unicode.MaxASCII && unicode.IsSpace(rune(c)) }

// surprising matches the plain scalars to which YAML 1.1 gives a value that few people expect: octal and sexagesimal numbers, a version
// such as 1.10, and a country code such as NO.
var surprising = regexp.MustCompile(`^([-+]?0[0-7]+|[-+]?[1-9][0-9]*(:[0-5]?[0-9])+|[1-9][0-9]*\.[0-9]*[1-9]0+|NO|ON)$`)

// warnOfScalars names such values in a conf. They keep their meaning, which is the same as with Flux.
func (l *loader) warnOfScalars(a at) {
	if a.node == nil {
		return
	}
	for i, n := range a.node.Content {
		inner := at{a.file, l, n}
		l.warnOfScalars(inner)
		if n.Kind != yaml.ScalarNode || n.Style != 0 || !surprising.MatchString(n.Value) {
			continue
		}
		name := "a value"
		if a.node.Kind == yaml.MappingNode && i%2 == 1 {
			name = a.node.Content[i-1].Value
		}
		if value, _ := inner.value(); config.IsSecret(name) {
			l.warn(inner, "YAML does not read %s as text; put it in quotes", name)
		} else {
			l.warn(inner, "YAML reads %s as %v, and not as %s; put it in quotes if it is text", name, value, n.Value)
		}
	}
}

// countOnLine counts a text in the scalars that begin on a line. Without such a scalar, it counts in the one that continues there.
func countOnLine(root *yaml.Node, line int, text string) int {
	var before, on int
	begins := false
	var visit func(n *yaml.Node)
	visit = func(n *yaml.Node) {
		if n.Kind == yaml.ScalarNode && n.Line < line {
			before = strings.Count(n.Value, text)
		}
		if n.Line == line {
			begins = true
			on += strings.Count(n.Value, text)
		}
		for _, inner := range n.Content {
			visit(inner)
		}
	}
	visit(root)
	if begins {
		return on
	}
	return before
}
