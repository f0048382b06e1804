// SPDX-License-Identifier: Apache-2.0

// This file gives the command lines and the YAML files in the user docs of the documented release to today's parsers.

package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/cmd/gust/internal/stormcli"
	"github.com/gust-stream/gust/cmd/gust/internal/submit"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/releasedapi"
)

func TestDocumentedCommandLinesParse(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	source := releasedapi.Source(t, releasedapi.Documented)
	count := 0
	for _, b := range slices.Concat(releasedapi.Blocks(t, source, "sh"), releasedapi.Blocks(t, source, "console")) {
		for _, line := range commandLines(b.Text) {
			count++
			if err := parseCommandLine(line); err != nil {
				t.Errorf("%s: %q: %v", b.Page, line, err)
			}
		}
	}
	if count < 100 {
		t.Errorf("only %d command lines were found", count)
	}
	for _, wrong := range []string{
		"gust subnit words.yaml", "gust state lss", "gust submit words.yaml --missing", "gust submit", "gust run a.yaml --for never",
		"storm kil words", "storm kill words --missing", "gust submit a.yaml -c gust.missing=1", "storm jar a.jar Main -c topology.workers=some",
	} {
		if parseCommandLine(commandLines(wrong)[0]) == nil {
			t.Errorf("%q is accepted", wrong)
		}
	}
}

// commandLines returns the arguments of each call of gust or storm in a shell script. A call of storm has "storm" as its first argument.
func commandLines(script string) (lines [][]string) {
	token := regexp.MustCompile(`#.*|\d?[<>]+.*|[\n|;&()]|(?:'[^']*'|"[^"]*"|[^\s'"|;&()<>])+`)
	quoted := regexp.MustCompile(`'([^']*)'|"([^"]*)"`)
	prefix := regexp.MustCompile(`^(\$|sudo|while|do|then|[A-Z_]+=.*)$`)
	var words []string
	for _, word := range token.FindAllString(strings.ReplaceAll(script, "\\\n", " ")+"\n", -1) {
		if !strings.ContainsAny(word[:1], "#<>\n|;&()") && !strings.HasPrefix(word, "2>") {
			if len(words) > 0 || !prefix.MatchString(word) {
				words = append(words, quoted.ReplaceAllString(word, "$1$2"))
			}
			continue
		}
		if len(words) > 0 {
			switch path.Base(words[0]) {
			case "gust":
				lines = append(lines, words[1:])
			case "storm":
				lines = append(lines, append([]string{"storm"}, words[1:]...))
			}
		}
		words = nil
	}
	return lines
}

// parseCommandLine does what cobra does before it runs a command, and checks the values of -c.
func parseCommandLine(line []string) error {
	root := newGust()
	root.Version = "any" // As in execute, this adds --version.
	root.InitDefaultVersionFlag()
	cmd, args, err := root.Find(line)
	if err != nil {
		return err
	}
	cmd.InitDefaultHelpFlag()
	flags := cmd.Flags()
	flags.AddFlagSet(cmd.InheritedFlags())
	switch {
	case cmd.Name() == "jar" || cmd.Name() == "shell": // They pass unknown arguments on to a program.
		_, err = stormcli.Extract(args, flags, config.KnownKey)
	case cmd.DisableFlagParsing: // It takes the arguments of Storm's client.
		normal, unknown := stormcli.Normalize(args, flags)
		if len(unknown) > 0 {
			return fmt.Errorf("unknown flags %q", unknown)
		}
		err = flags.Parse(normal)
	default:
		err = errors.Join(flags.Parse(args), cmd.ValidateArgs(flags.Args()), cmd.ValidateRequiredFlags(), cmd.ValidateFlagGroups())
	}
	if err != nil {
		return err
	}
	if cmd.HasSubCommands() && flags.NArg() > 0 {
		return fmt.Errorf("%s has no command %s", cmd.CommandPath(), flags.Arg(0))
	}
	overrides := flags.ShorthandLookup("c")
	if overrides == nil {
		return nil
	}
	options, err := flags.GetStringArray(overrides.Name)
	if err != nil {
		return err
	}
	conf, err := config.ParseOverrides(options)
	return errors.Join(err, checkConf(conf))
}

func checkConf(conf config.Conf) error {
	if unknown := config.UnknownKeys(conf); len(unknown) > 0 {
		return errors.New(strings.Join(unknown, "; "))
	}
	return config.Validate(conf)
}

func TestDocumentedYAMLLoads(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	source := releasedapi.Source(t, releasedapi.Documented)
	template := releasedapi.Block{Page: "gust new python", Text: releasedapi.Template(t, source, "python")["topology.yaml"]}
	for _, b := range append(releasedapi.Blocks(t, source, "yaml"), template) {
		if err := loadYAML(t, b.Text); err != nil {
			t.Errorf("%s: %v\n%s", b.Page, err, b.Text)
		}
	}
	for _, wrong := range []string{
		"gust.missing: 1", "topology.workers: some", "config: {gust.missing: 1}",
		"name: a\nspouts: [{id: b, command: c, missing: 1}]", "name: a\nconfig: {gust.missing: 1}\nspouts: [{id: b, command: c, fields: [d]}]",
	} {
		if loadYAML(t, wrong) == nil {
			t.Errorf("%q loads", wrong)
		}
	}
}

// loadYAML loads a topology file or a configuration. Of the chart's values it checks the configuration, and TestReleasedChartValues the rest.
func loadYAML(t *testing.T, text string) error {
	t.Helper()
	conf, err := config.ParseYAML([]byte(text))
	if err != nil {
		return err
	}
	if !conf.Has("spouts") {
		return cmp.Or(checkConf(conf), checkConf(conf.Map("config")))
	}
	dir := t.TempDir()
	source := submit.Source{File: filepath.Join(dir, "topology.yaml")}
	testbed.Must(t, os.WriteFile(source.File, []byte(text), 0o600))
	if strings.Contains(text, "requirements.txt") {
		testbed.Must(t, os.WriteFile(filepath.Join(dir, "requirements.txt"), nil, 0o600))
	}
	topology, err := source.Read(t.Context(), nil)
	if err != nil {
		return err
	}
	if len(topology.Warnings) > 0 {
		return errors.New(strings.Join(topology.Warnings, "; "))
	}
	return checkConf(topology.Conf)
}
