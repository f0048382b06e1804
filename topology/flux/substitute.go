// SPDX-License-Identifier: Apache-2.0

package flux

// This file replaces ${...} before the YAML is read, and reads the files of properties that the values come from.

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/gust-stream/gust/internal/format/javacompat"
	"github.com/gust-stream/gust/internal/format/yamlfile"
)

// variable is ${name}, ${ENV-name} or ${name[0]}.
var variable = regexp.MustCompile(`\$\{([^}\n]+)\}`)

// use is a place where a file has a variable.
type use struct {
	line        int
	lineAfter   int // the line after all substitutions, which may add lines
	name, value string
	found       bool
	// isText says that the value is meant as a scalar or as a part of one, and not as YAML or as a comment.
	isText bool
}

// substitute replaces what it has values for. Without properties and environment nothing is a variable.
func substitute(text string, o Options) (string, []use) {
	if o.Properties == nil && o.Env == nil {
		return text, nil
	}
	var uses []use
	lines := strings.Split(text, "\n")
	added := 0
	for i, line := range lines {
		lines[i] = variable.ReplaceAllStringFunc(line, func(written string) string {
			u := use{line: i + 1, lineAfter: i + 1 + added, name: written[2 : len(written)-1]}
			u.value, u.found = lookup(u.name, o)
			before, _, _ := strings.Cut(line, written)
			u.isText = strings.TrimSpace(before) != "" && !strings.Contains(before, "#") && !isYAML(u.value)
			uses = append(uses, u)
			if u.found {
				added += strings.Count(u.value, "\n")
				return u.value
			}
			return written
		})
	}
	return strings.Join(lines, "\n"), uses
}

// meantAsYAML matches a value that is a list, a map or a quoted string, or has several lines.
var meantAsYAML = regexp.MustCompile(`^\s*[\[{"']|\n`)

// isYAML also accepts the elements of a list, unless YAML would take a part of them for a comment or an escape.
func isYAML(value string) bool {
	mayChange := strings.Contains(value, " #") || strings.Contains(value, `\`)
	elements := strings.Contains(value, ",") && !mayChange
	return elements || meantAsYAML.MatchString(value)
}

// checkUses warns of variables without a value, and refuses a value that YAML has changed, such as a password with " #" in it.
func (l *loader) checkUses(file string, root *yaml.Node, uses []use) error {
	wanted := map[use]int{} // how often a value must occur on a line
	for _, u := range uses {
		wanted[u]++
		switch {
		case !u.found:
			l.warnings = append(l.warnings, fmt.Sprintf("%s:%d: no value to substitute for ${%s}", file, u.line, u.name))
		case u.isText && countOnLine(root, u.lineAfter, strings.TrimSpace(u.value)) < wanted[u]:
			return fmt.Errorf("%s:%d: YAML gives a part of the value of ${%s} another meaning; put the variable in single quotes", file, u.line, u.name)
		}
	}
	return nil
}

func lookup(name string, o Options) (string, bool) {
	if env, ok := strings.CutPrefix(name, "ENV-"); ok && o.Env != nil {
		return o.Env(env)
	}
	if value, ok := o.Properties[name]; ok {
		return value, true
	}
	list, index, ok := strings.Cut(strings.TrimSuffix(name, "]"), "[")
	if !ok || !strings.HasSuffix(name, "]") {
		return "", false
	}
	return element(o.Properties[list], index)
}

// element gives one of a list that is written ["a", "b"]. Flux takes a character off both ends of each, whatever it is.
func element(list, index string) (string, bool) {
	n, err := strconv.Atoi(index)
	if err != nil || len(list) < 2 {
		return "", false
	}
	elements := strings.Split(list[1:len(list)-1], ",")
	if n < 0 || n >= len(elements) {
		return "", false
	}
	e := strings.TrimSpace(elements[n])
	if len(e) < 2 {
		return "", false
	}
	return e[1 : len(e)-1], true
}

// ParseProperties reads a file of Java's properties, which may be in Latin-1, as Java expects, or in UTF-8 or UTF-16.
func ParseProperties(data []byte) (map[string]string, error) {
	properties, err := javacompat.Properties(yamlfile.Text(data))
	if err != nil {
		return nil, fmt.Errorf("properties: %w", err)
	}
	return properties, nil
}
