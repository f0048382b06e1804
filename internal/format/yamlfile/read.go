// SPDX-License-Identifier: Apache-2.0

// This file parses one YAML document, and finds what is suspicious in it.

package yamlfile

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"
)

// laterVersion matches a directive such as "%YAML 1.2". Storm's parser accepts any version 1.x and reads the file as 1.1, and Go's refuses it.
var laterVersion = regexp.MustCompile(`\A((?:(?:[ \t]*(?:#.*)?|%TAG.*)\n)*%YAML[ \t]+)1\.\d+`)

// LineError is a fault, or a cause for a warning, in one line of a file.
type LineError struct {
	Line int // the first line is 1
	Text string
}

func (e *LineError) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.Text) }

// Read parses a file that holds one document, and returns the document's content, or nil if there is none. expand, unless it is
// nil, changes the text before it is parsed.
func Read(data []byte, expand func(text string) string) (root *yaml.Node, warnings []*LineError, fault *LineError) {
	text := decode(data)
	if expand != nil {
		text = expand(text)
	}
	text = laterVersion.ReplaceAllString(text, "${1}1.1")
	documents, err := parse(text)
	switch {
	case err != nil:
		return nil, nil, locate(text, err)
	case len(documents) == 0:
		return nil, nil, nil
	case len(documents) > 1:
		return nil, nil, &LineError{documents[1].Line, "want one document, but a second one begins here; remove the ---"}
	}
	root = documents[0].Content[0]
	return root, inspect(root, nil), nil
}

// parse returns the first two documents that are not empty.
func parse(text string) ([]*yaml.Node, error) {
	var documents []*yaml.Node
	decoder := yaml.NewDecoder(strings.NewReader(text))
	for len(documents) < 2 {
		document := new(yaml.Node)
		if err := decoder.Decode(document); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, err
		}
		if len(document.Content) > 0 && document.Content[0].Tag != "!!null" {
			documents = append(documents, document)
		}
	}
	return documents, nil
}

// inspect decodes the marked bytes in all scalars below n, and appends a warning for each such scalar and for each repeated key.
func inspect(n *yaml.Node, warnings []*LineError) []*LineError {
	if text := strings.Map(fromStray, n.Value); text != n.Value {
		n.Value = text
		warnings = append(warnings, &LineError{n.Line, "a value is not UTF-8 and was read as Windows-1252; save the file as UTF-8"})
	}
	var seen map[string]int
	if n.Kind == yaml.MappingNode {
		seen = make(map[string]int, len(n.Content)/2)
	}
	for i, child := range n.Content {
		warnings = inspect(child, warnings)
		if seen == nil || i%2 == 1 || child.Kind != yaml.ScalarNode || child.Tag == "!!merge" {
			continue
		}
		if line, repeated := seen[child.Value]; repeated {
			warnings = append(warnings, &LineError{child.Line, fmt.Sprintf("%.80s is set again, so its value in line %d is ignored", child.Value, line)})
		}
		seen[child.Value] = child.Line
	}
	return warnings
}
