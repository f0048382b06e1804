// SPDX-License-Identifier: Apache-2.0

// This file lists the values that the schema of the Helm chart accepts.

package releasedapi_test

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed/releasedapi"
)

// schema has the parts of a JSON schema that name values and their types.
type schema struct {
	Ref         string `json:"$ref"`
	Type        any    // a name, or a list of names
	Enum        []any
	Items       *schema
	Properties  map[string]schema
	Definitions map[string]schema
}

// lines returns a line for each type and each choice that is accepted at or below a path.
func (s schema) lines(path string, definitions map[string]schema) (lines []string) {
	if name, refers := strings.CutPrefix(s.Ref, "#/definitions/"); refers {
		return definitions[name].lines(path, definitions)
	}
	switch types := s.Type.(type) {
	case string:
		lines = append(lines, path+" "+types)
	case []any:
		for _, name := range types {
			lines = append(lines, fmt.Sprint(path, " ", name))
		}
	}
	for _, choice := range s.Enum {
		lines = append(lines, fmt.Sprint(path, " = ", choice))
	}
	if s.Items != nil {
		lines = append(lines, s.Items.lines(path+"[]", definitions)...)
	}
	for name, property := range s.Properties {
		lines = append(lines, property.lines(path+"."+name, definitions)...)
	}
	return lines
}

func chartValues(t *testing.T, text []byte) []string {
	t.Helper()
	var root schema
	if err := json.Unmarshal(text, &root); err != nil {
		t.Fatal(err)
	}
	return slices.Sorted(slices.Values(root.lines(".Values", root.Definitions)))
}

// The schema refuses unknown values, so a value that it lacks would fail a "helm upgrade".
func TestReleasedChartValues(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../../../packaging/helm/gust/values.schema.json")
	if err != nil {
		t.Fatal(err)
	}
	releasedapi.Keeps(t, "chart-values", chartValues(t, text))
}

func TestChartValuesHaveTheirTypesAndChoices(t *testing.T) {
	t.Parallel()
	got := chartValues(t, []byte(`{
		"properties": {
			"policy": {"enum": ["Always", "Never"]},
			"disks": {"type": "array", "items": {"properties": {"size": {"$ref": "#/definitions/size"}}}}
		},
		"definitions": {"size": {"type": ["string", "number"]}}
	}`))
	want := []string{
		".Values.disks array", ".Values.disks[].size number", ".Values.disks[].size string", ".Values.policy = Always", ".Values.policy = Never",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
