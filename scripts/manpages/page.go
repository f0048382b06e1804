// SPDX-License-Identifier: Apache-2.0

// This file turns the help text of one command into roff.

package main

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
)

// entry is a subcommand or a flag.
type entry struct{ name, summary string }

// hasPage is false for cobra's own help, and for "gust storm", whose commands have their pages under the name storm.
func (e entry) hasPage() bool { return e.name != "help" && e.name != "storm" }

// help is a help text in cobra's layout: a description, then sections with a heading at the margin and indented lines.
type help struct {
	description     string
	usage, examples []string
	commands, flags []entry
}

func parseHelp(text string) (help, error) {
	description, rest, found := strings.Cut("\n"+text, "\nUsage:\n")
	if !found {
		return help{}, errors.New("it has no section Usage")
	}
	h, heading := help{description: strings.TrimSpace(description)}, "Usage:"
	for line := range strings.SplitSeq(rest, "\n") {
		trimmed := strings.TrimSpace(line)
		switch {
		case trimmed == "":
		case line[0] != ' ':
			heading = trimmed
		case heading == "Usage:":
			h.usage = append(h.usage, trimmed)
		case heading == "Examples:":
			h.examples = append(h.examples, strings.TrimPrefix(line, "  "))
		case heading == "Aliases:":
			h.description += "\n\nAliases: " + trimmed
		case !strings.HasSuffix(heading, "Flags:"): // each group of commands has a heading of its own
			name, summary, _ := strings.Cut(trimmed, " ")
			h.commands = append(h.commands, entry{name, strings.TrimSpace(summary)})
		case trimmed[0] != '-' && len(h.flags) > 0:
			h.flags[len(h.flags)-1].summary += " " + trimmed
		default:
			name, summary, _ := strings.Cut(trimmed, "  ")
			name = strings.TrimSuffix(name, "[=true|false]") // Every switch has this.
			h.flags = append(h.flags, entry{name, strings.TrimSpace(summary)})
		}
	}
	return h, nil
}

// roff returns the page of the command with that path. Without a summary, the description's first clause is taken.
func (h help) roff(path []string, summary, version string) string {
	var page strings.Builder
	name := strings.Join(path, "-")
	clause, _, _ := strings.Cut(h.description, "\n")
	clause, _, _ = strings.Cut(clause, ",")
	fmt.Fprintf(&page, ".TH %s 1 \"\" \"gust %s\" \"gust manual\"\n.nh\n.ad l\n", strings.ToUpper(name), version)
	fmt.Fprintf(&page, ".SH NAME\n%s \\- %s\n", name, escape(cmp.Or(summary, clause)))
	fmt.Fprintf(&page, ".SH SYNOPSIS\n%s\n.SH DESCRIPTION\n", strings.ReplaceAll(escape(strings.Join(h.usage, "\n")), "\n", "\n.br\n"))
	page.WriteString(strings.ReplaceAll(escape(h.description), "\n\n", "\n.PP\n") + "\n")
	list := func(heading string, entries []entry) {
		if len(entries) > 0 {
			fmt.Fprintf(&page, ".SH %s\n", heading)
		}
		for _, e := range entries {
			fmt.Fprintf(&page, ".TP\n\\fB%s\\fR\n%s\n", escape(e.name), escape(e.summary))
		}
	}
	list("COMMANDS", h.commands)
	list("OPTIONS", h.flags)
	if len(h.examples) > 0 {
		fmt.Fprintf(&page, ".SH EXAMPLES\n.nf\n%s\n.fi\n", escape(strings.Join(h.examples, "\n")))
	}
	var related []string
	if len(path) > 1 {
		related = append(related, strings.Join(path[:len(path)-1], "-"))
	}
	for _, c := range h.commands {
		if c.hasPage() {
			related = append(related, name+"-"+c.name)
		}
	}
	if len(related) > 0 {
		fmt.Fprintf(&page, ".SH SEE ALSO\n%s(1)\n", escape(strings.Join(related, "(1), ")))
	}
	return page.String()
}

// escape keeps text from being read as requests, and keeps hyphens and quotes as they are typed, so that examples can be copied.
func escape(text string) string {
	return strings.NewReplacer(`\`, `\e`, "-", `\-`, "'", `\(aq`, "`", `\(ga`, "~", `\(ti`, "\n.", "\n\\&.").Replace("\n" + text)[1:]
}
