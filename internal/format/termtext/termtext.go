// SPDX-License-Identifier: Apache-2.0

// This file formats text for a terminal.

package termtext

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
	"unicode"
)

// Harmless replaces the control characters in text, which a terminal would interpret instead of showing them.
func Harmless(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case unicode.IsGraphic(r):
			return r
		case unicode.IsSpace(r):
			return ' '
		}
		return '?'
	}, text)
}

// HarmlessLines is like Harmless, but keeps line feeds.
func HarmlessLines(text string) string {
	lines := strings.Split(text, "\n")
	for i := range lines {
		lines[i] = Harmless(lines[i])
	}
	return strings.Join(lines, "\n")
}

// Linef formats one line and passes it through Harmless.
func Linef(format string, args ...any) string { return Harmless(fmt.Sprintf(format, args...)) }

// Table returns a header line and one aligned line for each item, or nothing if there are no items. Tabs separate the cells
// of head. The cells of the items pass through Harmless.
func Table[T any](head string, items []T, cells func(*T) []string) []string {
	if len(items) == 0 {
		return nil
	}
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 4, 2, ' ', 0)
	fmt.Fprintln(table, head)
	for i := range items {
		row := cells(&items[i])
		for j := range row {
			row[j] = Harmless(row[j])
		}
		fmt.Fprintln(table, strings.Join(row, "\t"))
	}
	_ = table.Flush() // into memory
	lines := strings.Split(strings.TrimSuffix(text.String(), "\n"), "\n")
	for i := range lines {
		lines[i] = strings.TrimRight(lines[i], " ")
	}
	return lines
}

// Paragraphs joins groups of lines with an empty line between them, and skips empty groups.
func Paragraphs(all ...[]string) (lines []string) {
	for _, p := range all {
		if len(p) > 0 && len(lines) > 0 {
			lines = append(lines, "")
		}
		lines = slices.Concat(lines, p)
	}
	return lines
}

// PrintLines writes each line, followed by a newline.
func PrintLines(out io.Writer, lines []string) error {
	_, err := fmt.Fprintln(out, strings.Join(lines, "\n"))
	return err
}

// PrintWarnings writes each warning after "warning:".
func PrintWarnings(out io.Writer, warnings []string) {
	for _, warning := range warnings {
		fmt.Fprintln(out, "warning:", warning)
	}
}

// PrintJSON writes a value as indented JSON.
func PrintJSON(out io.Writer, value any) error {
	encoder := json.NewEncoder(out)
	encoder.SetIndent("", "  ")
	return encoder.Encode(value)
}

// Plural returns a count with its noun, such as "1 state" or "2 states".
func Plural(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// Bytes formats a size in the largest of B, KiB and MiB that leaves at least two digits.
func Bytes(n uint64) string {
	switch {
	case n < 10<<10:
		return fmt.Sprintf("%d B", n)
	case n < 10<<20:
		return fmt.Sprintf("%d KiB", n>>10)
	}
	return fmt.Sprintf("%d MiB", n>>20)
}

// BytesOf describes how much of an estimated total is done. It leaves out a total that is unknown or has been exceeded.
func BytesOf(done, total int64) string {
	text := Bytes(uint64(max(done, 0)))
	if total <= 0 || total < done {
		return text
	}
	return text + " of " + Bytes(uint64(total))
}

// Time formats milliseconds since 1970 in the local time zone.
func Time(ms int64) string { return time.UnixMilli(ms).Format("2006-01-02 15:04:05") }

// ShellWord quotes a name, if necessary, so that a shell reads it as one word and expands nothing in it.
func ShellWord(name string) string {
	special := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("-_./", r)
	}
	if name != "" && !strings.ContainsFunc(name, special) {
		return name
	}
	return "'" + strings.ReplaceAll(name, "'", `'\''`) + "'"
}
