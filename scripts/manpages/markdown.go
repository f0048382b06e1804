// SPDX-License-Identifier: Apache-2.0

// This file turns the help texts of all commands into one Markdown page.

package main

import (
	"context"
	"fmt"
	"os"
	"strings"
)

const markdownHead = `# The gust command

<!-- Generated from the help texts in cmd/gust. To update it: go test ./cmd/gust -run TestCommandReference -update -->

This page has the help of each gust command. [The storm command](storm-command.md) describes the commands that come from Apache Storm.
`

func printMarkdown(ctx context.Context, binary string) error {
	var page strings.Builder
	page.WriteString(markdownHead)
	err := walk(ctx, binary, nil, "", func(path []string, _ string, h help) error {
		if len(path) < 2 || path[1] != "completion" { // cobra's own, long instructions for each shell
			page.WriteString(h.markdown(path))
		}
		return nil
	})
	if err != nil {
		return err
	}
	_, err = os.Stdout.WriteString(page.String())
	return err
}

// markdown returns the section of the command with that path.
func (h help) markdown(path []string) string {
	var s, commands, flags strings.Builder
	escape := strings.NewReplacer(`\`, `\\`, "|", `\|`, "<", `\<`, "*", `\*`, "~", `\~`, "$", `\$`, " _", ` \_`).Replace
	fmt.Fprintf(&s, "\n%s %s\n\n", strings.Repeat("#", max(len(path), 2)), strings.Join(path, " "))
	fmt.Fprintf(&s, "```text\n%s\n```\n\n%s\n", strings.Join(h.usage, "\n"), escape(h.description))
	for _, c := range h.commands {
		name := "`" + c.name + "`"
		if c.hasPage() && c.name != "completion" {
			name = fmt.Sprintf("[%s](#%s-%s)", name, strings.Join(path, "-"), c.name)
		}
		fmt.Fprintf(&commands, "| %s | %s |\n", name, escape(c.summary))
	}
	for _, f := range h.flags {
		if f.name != "-h, --help" {
			fmt.Fprintf(&flags, "| `%s` | %s |\n", f.name, escape(f.summary))
		}
	}
	if commands.Len() > 0 {
		s.WriteString("\n| Command | Purpose |\n|---|---|\n" + commands.String())
	}
	if flags.Len() > 0 {
		s.WriteString("\n| Flag | Meaning |\n|---|---|\n" + flags.String())
	}
	if len(h.examples) > 0 {
		fmt.Fprintf(&s, "\nExamples:\n\n```text\n%s\n```\n", strings.Join(h.examples, "\n"))
	}
	return s.String()
}
