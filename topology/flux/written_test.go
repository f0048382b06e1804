// SPDX-License-Identifier: Apache-2.0

package flux_test

// Tests that what a file says is applied as it is written, or is refused or warned of.

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/topology/engine"
	"github.com/gust-stream/gust/topology/flux"
)

func TestEnvironmentAndCommandArriveAsWritten(t *testing.T) {
	t.Parallel()
	got, err := flux.Load("f.yaml", []byte(`
spouts:
  - id: first
    command: ./s
    env: &shared {MODEL: 1.10, ZIP: 1}
  - id: s
    command: ./s --city "New York" --sep=' ' it's ""
    env: {<<: *shared, ZIP: 01234, COUNTRY: NO, ON: 12:30}
`), flux.Options{})
	if err != nil {
		t.Fatal(err)
	}
	want, err := engine.Child{
		Command: []string{"./s", "--city", "New York", "--sep= ", "it's", ""},
		Env:     map[string]string{"MODEL": "1.10", "ZIP": "01234", "COUNTRY": "NO", "ON": "12:30"},
	}.Object(true)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want.SerializedJava, got.Storm.Spouts["s"].SpoutObject.SerializedJava); diff != "" || len(got.Warnings) > 0 {
		t.Error(diff, got.Warnings)
	}
}

func TestWhatCannotBeAppliedIsNamed(t *testing.T) {
	t.Parallel()
	const head = "spouts: [{id: s, command: ./s, fields: [a]}]\n"
	for text, want := range map[string]string{
		"bolts: [{id: b, command: ./b, inputs: [{from: s, fields: [a], grouping: all}]}]":                   "error f.yaml:2: the grouping all does not use fields",
		"bolts: [{id: b, command: ./b, inputs: [{from: s, fields: [a]}, {from: s}]}]":                       "this grouping replaces the earlier one",
		"bolts: [{id: b, command: ./b}]\nstreams: [{from: s, to: b, grouping: {type: SHUFFLE, args: [a]}}]": "SHUFFLE ignores its args",
		"bolts: [{id: b, command: ./b > log, inputs: [{from: s}]}]":                                         `gets ">" as an argument`,
		`bolts: [{id: b, command: ./b "x, inputs: [{from: s}]}]`:                                            "error f.yaml:2: the command has a quote",
		"config: {my.zip: 01234}":                                "YAML reads my.zip as 668",
		"config:\n  my.key: ${ENV-SECRET}":                       "error f.yaml:3: YAML gives a part of the value of ${ENV-SECRET}",
		"config:\n  my.key: '${ENV-SECRET}'":                     "",
		"config: {my.zip: '01234', my.share: 0.50, my.flag: no}": "",
	} {
		got, err := flux.Load("f.yaml", []byte(head+text), flux.Options{Env: func(string) (string, bool) { return "abc #def", true }})
		var said string
		if err != nil {
			said = "error " + err.Error()
		} else {
			said = strings.Join(got.Warnings, "\n")
		}
		if !strings.Contains(said, want) || (want == "") != (said == "") {
			t.Errorf("%s:\ngot  %s\nwant %s", text, said, want)
		}
	}
}

func TestTextThatWouldChangeIsNamed(t *testing.T) {
	t.Parallel()
	values := map[string]string{"CUT": "a,b #c", "ESCAPE": `a,b\tc`, "LIST": "a, b"}
	options := flux.Options{Env: func(name string) (string, bool) { return values[name], true }}
	for text, want := range map[string]string{
		"./s\n  env:\n    A: !abc def":                        "f.yaml:5: YAML takes a word that begins with ! for a tag, and drops it; put the value of A in quotes",
		"./s\n  env:\n    A: !abc":                            "put the value of A in quotes",
		"./s\n  env:\n    A: null":                            "put the value of A in quotes",
		"./s\n  env: {A=B: c}":                                `"A=B" cannot be the name`,
		"./s\n  env:\n    A: ${ENV-CUT}":                      "YAML gives a part of the value of ${ENV-CUT}",
		"./s\n  env: {A: \"${ENV-ESCAPE}\"}":                  "YAML gives a part of the value of ${ENV-ESCAPE}",
		"./s\n  env:\n    A: '${ENV-CUT}'\n    B: ${ENV-CUT}": "f.yaml:6: YAML gives a part of the value of ${ENV-CUT}",
		"./s\n  env:\n    A: |\n      x ${ENV-CUT}":           "",
		"[./s, ~]":                            "want a string, have nothing",
		`./s New\ York`:                       "a backslash in the command escapes nothing",
		"[./s, ${ENV-LIST}]":                  "",
		`./s \d+`:                             "",
		"./s\n  env: {A: !!str 1, B: '!abc'}": "",
	} {
		got, err := flux.Load("f.yaml", []byte("spouts:\n- id: s\n  command: "+text+"\n"), options)
		said := fmt.Sprint(err)
		if err == nil {
			said = strings.Join(got.Warnings, "\n")
		}
		if !strings.Contains(said, want) || (want == "") != (said == "") {
			t.Errorf("%s:\ngot  %s\nwant %s", text, said, want)
		}
	}
}
