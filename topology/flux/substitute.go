// SPDX-License-Identifier: Apache-2.0

package flux

// This file replaces ${...} before the YAML is read, and reads the files of properties that the values come from.

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/gust-stream/gust/internal/format/javacompat"
	"github.com/gust-stream/gust/internal/format/yamlfile"
)

// variable is ${name}, ${ENV-name} or ${name[0]}.
var variable = regexp.MustCompile(`\$\{([^}\n]+)\}`)

// gap is a variable without a value.
type gap struct {
	line int
	name string
}

// substitute replaces what it has values for. Without properties and environment nothing is a variable.
func substitute(text string, o Options) (string, []gap) {
	if o.Properties == nil && o.Env == nil {
		return text, nil
	}
	var gaps []gap
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		lines[i] = variable.ReplaceAllStringFunc(line, func(found string) string {
			name := found[2 : len(found)-1]
			if value, ok := lookup(name, o); ok {
				return value
			}
			gaps = append(gaps, gap{i + 1, name})
			return found
		})
	}
	return strings.Join(lines, "\n"), gaps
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
