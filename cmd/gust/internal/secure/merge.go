// SPDX-License-Identifier: Apache-2.0

// This file merges the settings of a host or a user into an existing YAML file.

package secure

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/yamlfile"
)

// The lines around the settings that Install owns.
const (
	blockBegin = "# Begin of the settings from \"gust secure install\", which replaces these lines each time it runs.\n"
	blockEnd   = "# End of the settings from \"gust secure install\".\n"
)

// confFile is an existing conf file, taken apart.
type confFile struct {
	text string      // without Install's block
	own  config.Conf // what text sets
	all  config.Conf // what the whole file sets
}

func parseConfFile(content []byte) (f confFile, err error) {
	if f.all, err = config.ParseYAML(content); err != nil {
		return f, err
	}
	f.text = yamlfile.Text(content)
	if f.text != "" && !strings.HasSuffix(f.text, "\n") {
		f.text += "\n"
	}
	if before, rest, found := strings.Cut(f.text, blockBegin); found {
		_, after, ended := strings.Cut(rest, blockEnd)
		if !ended {
			return f, fmt.Errorf("the line %q is missing; put it back after those settings", strings.TrimSpace(blockEnd))
		}
		f.text = before + after
	}
	f.own, err = config.ParseYAML([]byte(f.text))
	return f, err
}

// merge returns the file with the settings in a block at its end. It comments out the file's own lines for the same keys, and returns
// those among them that had another value.
func (f confFile) merge(settings config.Conf) (text []byte, replaced []string, err error) {
	for _, key := range settings.Keys() {
		if own, set := f.own[key]; set && !reflect.DeepEqual(own, settings[key]) {
			replaced = append(replaced, key)
		}
	}
	block := slices.Concat([]byte(blockBegin), formatConf(settings), []byte(blockEnd))
	text = append([]byte(commentOut(f.text, settings)), block...)
	if got, err := config.ParseYAML(text); err == nil && reflect.DeepEqual(got, config.Merge(f.own, settings)) {
		return text, replaced, nil
	}
	// Lines cannot be appended to this file: it is in braces or indented, or it refers to a value that is commented out.
	rest := maps.Clone(f.own)
	maps.DeleteFunc(rest, func(key string, _ any) bool { _, set := settings[key]; return set })
	if len(rest) == 0 {
		return block, replaced, nil
	}
	text, err = yaml.Marshal(map[string]any(rest))
	return append(text, block...), replaced, err
}

// commentOut turns the lines of some top-level keys into comments.
func commentOut(text string, keys config.Conf) string {
	root, _, fault := yamlfile.Read([]byte(text), nil)
	if fault != nil || root == nil {
		return text
	}
	lines := strings.SplitAfter(text, "\n")
	for i := 0; i < len(root.Content); i += 2 {
		if _, chosen := keys[root.Content[i].Value]; !chosen {
			continue
		}
		end := len(lines)
		if i+2 < len(root.Content) {
			end = min(end, root.Content[i+2].Line-1)
		}
		for n := root.Content[i].Line - 1; n < end; n++ {
			if line := strings.TrimSpace(lines[n]); line != "" && line[0] != '#' {
				lines[n] = "# " + lines[n]
			}
		}
	}
	return strings.Join(lines, "")
}

// formatConf writes one line for each key. JSON's values are also YAML, and all parsers agree on their types.
func formatConf(conf config.Conf) []byte {
	var text bytes.Buffer
	values := json.NewEncoder(&text)
	values.SetEscapeHTML(false)
	for _, key := range conf.Keys() {
		text.WriteString(key + ": ")
		_ = values.Encode(conf[key]) //nolint:errchkjson // strings, integers, booleans, and lists and maps of them
	}
	return text.Bytes()
}
